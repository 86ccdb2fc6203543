// What the HTTP API needs from the rest of the program; filled in by agent/.
//
// Functions are called on the main loop's thread; the store and the index may be read from any
// thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "api/router.h"
#include "archive/archive.h"
#include "base/clock.h"
#include "base/file.h"
#include "gossip/serf/key_queries.h"
#include "model/execution.h"
#include "model/member.h"
#include "model/raft_servers.h"
#include "net/http.h"
#include "net/loop.h"
#include "net/worker_pool.h"
#include "state/control.h"
#include "state/job_index.h"
#include "store/store.h"

namespace dkron::api {

using model::GossipStatus;
using model::Member;

struct Health {
  bool is_ready = false;
  bool is_stopping = false;  // Draining: takes no new commands.
  bool is_leader = false;
  std::string leader;
  std::string raft_state;
  std::string why_not_ready;        // A sentence for people; empty: nothing to say.
  std::vector<std::string> issues;  // Of plugins; /health answers 503 when there is one.
};

// Runs under way in the cluster, outputs left out.
struct Busy {
  std::vector<model::Execution> executions;
  std::string partial_because;  // Not empty: runs of other nodes may be missing, and why.
};

struct Services {
  net::Loop& loop;
  net::WorkerPool& workers;
  const Clock& clock;
  state::Control& control;
  const state::JobIndex& index;
  const store::Store& store;
  std::string node_name{};
  std::string version{};
  bool ui_enabled = true;
  Path data_directory{};
  std::function<std::vector<Member>()> members{};
  std::function<GossipStatus()> gossip_status{};
  // Asks all members; `key` is empty for List.
  std::function<void(gossip::KeyAction, const std::string& key,
                     std::function<void(Result<gossip::KeyReport>)>)>
      manage_keys{};
  std::function<Health()> health{};
  // Whether the definition of a job is accepted. Any thread.
  std::function<Result<void>(const model::Job&)> validate = [](const model::Job&) {
    return Result<void>();
  };
  // What people should know of a job that was accepted; null: nothing.
  std::function<std::vector<std::string>(const model::Job&)> warnings{};
  std::function<void(std::function<void(Busy)>)> busy{};
  // How far behind they are only the leader knows, of the others.
  std::function<void(std::function<void(const model::RaftConfiguration&)>)> peers{};
  // From the node that runs it, see model::OutputPart. `newest_bytes`: no more than its last ones;
  // 0: all.
  using OnOutput = std::function<void(Result<model::OutputPart>)>;
  std::function<void(const std::string& node, const model::RunKey&, std::uint64_t offset,
                     std::uint64_t newest_bytes, OnOutput)>
      read_output{};
  // Ends the runs of deleted jobs of this name; answers how many.
  std::function<void(const std::string& job, const std::string& by,
                     std::function<void(std::uint32_t)>)>
      cancel_jobless{};
  // Answers once this server holds everything that was acknowledged up to now (?consistent=true).
  std::function<void(std::function<void(Result<void>)>)> catch_up{};
  // Answers, and takes the node out of the cluster behind the answer.
  std::function<void(std::function<void(Result<void>)>)> leave{};
  std::function<void()> refresh_metrics{};
  std::function<std::string()> metrics{};  // Prometheus text; null: switched off. Any thread.
  OnAnswered on_answered{};                // See router.h.
  // What makes the JSON of /debug/vars, on a worker.
  std::function<std::function<std::string()>()> variables{};
  std::function<bool()> is_paused = [] { return false; };
  // For snapshots: all but index and counts; and where they may be written.
  std::function<archive::Meta()> describe_state{};
  Path scratch_directory{};
};

}  // namespace dkron::api
