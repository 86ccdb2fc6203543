// What the HTTP API needs to know about the server that it runs on, as small interfaces.
//
// server::ApiBackend implements them for a running server. They are called on the main loop's
// thread and respond there, except where noted.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coordination/cluster/health/assessment.h"
#include "coordination/gossip/serf/key_queries.h"
#include "core/archive/archive.h"
#include "core/needs/needs.h"
#include "domain/model/cluster_version.h"
#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "domain/model/jobs/job_review.h"
#include "domain/model/member.h"
#include "domain/model/raft_servers.h"
#include "domain/model/shared_job.h"
#include "lib/base/error_detail.h"
#include "roles/api/router.h"

namespace dkron::api {

using model::GossipStatus;
using model::Member;

struct Health {
  bool is_ready = false;
  bool is_stopping = false;  // The server is draining and accepts no new commands.
  bool is_leader = false;
  bool has_state = true;  // False until a new server is a voter or has applied an entry.
  std::string leader;
  std::string raft_state;
  std::string why_not_ready;        // A sentence for people; may be empty.
  std::vector<std::string> issues;  // Of plugins. /health responds 503 when there is one.
  std::optional<cluster::Finding> no_leader;

  // The detail of an error that reports this state.
  ErrorDetail outage() const {
    if (no_leader && no_leader->is("server_fenced")) return ErrorDetail::Fenced;
    return no_leader || leader.empty() ? ErrorDetail::NoLeader : ErrorDetail::None;
  }
};

// The running executions of the cluster, without their output.
struct Busy {
  std::vector<model::Execution> executions;
  std::string partial_because;  // If not empty, why runs of other nodes may be missing.
  std::string only_node{};  // Without a leader: this server, whose runs are the only ones listed.
};

class ClusterBackend {
 public:
  virtual ~ClusterBackend() = default;
  virtual std::vector<Member> members() = 0;
  virtual GossipStatus gossip_status() = 0;
  // Sends the request to all members. `key` is empty for List.
  using OnKeyReport = std::function<void(Result<gossip::KeyReport>)>;
  virtual void manage_keys(gossip::KeyAction action, const std::string& key, OnKeyReport done) = 0;
  // The Raft configuration. Only the leader knows the replication lag of the others.
  using OnPeers = std::function<void(const model::RaftConfiguration&)>;
  virtual void peers(OnPeers done) = 0;
  virtual model::ClusterVersions versions() const = 0;
  using OnDone = std::function<void(Result<void>)>;
  // Responds first, and then takes this server out of the cluster. Here and below, `force` skips
  // the check that the remaining servers have a quorum.
  virtual void leave(bool force, OnDone done) = 0;
  // The leader carries these out. With `force`, remove_peer() also removes a server that is alive.
  virtual void remove_peer(const std::string& id, bool force, OnDone done) = 0;
  virtual void remove_failed_node(const std::string& name, bool force, OnDone done) = 0;
  // If `to` is empty, the leader picks its successor.
  virtual void transfer_leadership(const std::string& to, OnDone done) = 0;
};

class JobBackend {
 public:
  virtual ~JobBackend() = default;
  // Whether the definition would be accepted. Any thread.
  virtual Result<void> validate(const model::Job& job) const = 0;
  // Any thread. Both can take long unless executor::is_quick_to_check().
  virtual model::JobReview review(const model::SharedJob& job) const = 0;
  // What the author of an accepted job should know.
  virtual std::vector<std::string> warnings(const model::Job& job,
                                            const model::JobReview& review) const = 0;
  // Why a run that started now would find no node, or would fail on any node.
  virtual std::optional<std::string> find_run_obstacle(const model::Job& job,
                                                       const model::JobReview& review) const = 0;
  // Whether a node with the job's tags has max-running-jobs.
  virtual bool has_limited_node(const model::Job& /*job*/) const { return false; }
  // What the older nodes with the job's tags lack for such a run. Any thread.
  virtual std::vector<std::string> unmet_needs(const model::Job&, const needs::RunTraits&) const {
    return {};
  }
  // Whether job submissions are paused.
  virtual bool is_paused() const = 0;
};

class RunBackend {
 public:
  virtual ~RunBackend() = default;
  virtual void busy(std::function<void(Busy)> done) = 0;
  // Reads from the node that runs it. `newest_bytes` limits the result to the end of the output; 0
  // means no limit.
  using OnOutput = std::function<void(Result<model::OutputPart>)>;
  virtual void read_output(const std::string& node, const model::RunKey& run, std::uint64_t offset,
                           std::uint64_t newest_bytes, OnOutput done) = 0;
  // Cancels the runs of deleted jobs with this name, and responds with their number.
  virtual void cancel_jobless(const std::string& job, const std::string& by,
                              std::function<void(Result<std::uint32_t>)> done) = 0;
};

class StatusBackend {
 public:
  virtual ~StatusBackend() = default;
  virtual Health health() const = 0;
  virtual cluster::ClusterFacts cluster_facts(const model::RaftConfiguration& peers) const = 0;
  // Responds once this server has applied every write that was acknowledged before the call.
  virtual void catch_up(std::function<void(Result<void>)> done) = 0;
  // The header of a snapshot archive, without its index and counts.
  virtual archive::Meta describe_state() const = 0;
  // Returns a function that renders /debug/vars on a worker thread.
  virtual std::function<std::string()> variables() const = 0;
  // The items of each setting as last loaded, with secrets masked.
  using Settings = std::map<std::string, std::vector<std::string>>;
  virtual Result<Settings> settings() const = 0;
};

class MetricsBackend {
 public:
  virtual ~MetricsBackend() = default;
  // Brings the gauges up to date.
  virtual void refresh() = 0;
  // In the Prometheus text format. Any thread.
  virtual std::string text() const = 0;
};

}  // namespace dkron::api
