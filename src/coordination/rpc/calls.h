// What nodes ask of each other, as values and as the interfaces of those who answer.
//
// The wire form (gRPC, services of the original and one of ours) stays inside of rpc/. Everything
// here is called on the main loop's thread and answers there, exactly once. The errors of our own
// peers keep their ErrorCode over the wire; those of others arrive as Internal with their text.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/control.h"
#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "domain/model/known_run.h"
#include "domain/model/raft_servers.h"
#include "domain/model/secrets.h"
#include "lib/base/error.h"
#include "lib/base/error_detail.h"
#include "lib/base/executor.h"
#include "lib/base/time.h"
#include "storage/raft/node.h"

namespace dkron::store {
class Reader;
}

namespace dkron::rpc {

// What a leader of ours says about a run beyond the original's fields; absent from others.
struct Launch {
  std::uint64_t uid = 0;    // Of the job.
  std::uint64_t fence = 0;  // Grows with every attempt.
  Instant scheduled_at;
  std::uint64_t cluster_id = 0;
  std::uint64_t journal = 0;         // The run journal that the node must have; 0: any.
  std::uint64_t recovery_epoch = 0;  // Of the leader's group.
  model::RunInputsPtr inputs{};
  state::ClusterVersion required_version = 0;  // Of the node; 0: any.
  model::RunSecrets secrets{};
  model::RunOrigin origin{};
  // After this time, the leader may have recorded the attempt as lost. Zero: no deadline.
  Instant start_by{};
  model::PipelineContextPtr pipeline{};
};

// The Unavailable error for a dispatch that arrives after Launch::start_by. The node's clock may
// merely be ahead, so a leader that still wants the attempt sends it again without a deadline.
inline constexpr std::string_view kDispatchExpired = "the dispatch arrived after its deadline";

// Texts of the original, known to its programs: a server that does not lead passes a call on once,
// and answers one that was passed on already with the first. As the text of an Unavailable error
// they go to others as the original sends them.
inline constexpr std::string_view kNotTheLeader = "node is not the leader";
inline constexpr std::string_view kServerIsNotLeader =
    "grpc: Error, server is not leader, this operation should be run on the leader";
inline Error not_leader_error(std::string_view text = kNotTheLeader) {
  return {ErrorCode::Unavailable, std::string(text), ErrorDetail::NotLeader};
}

struct RunRequest {
  model::Job job;  // Name, executor and its settings.
  model::Execution execution;
  std::optional<Launch> launch;
  bool uses_dispatch_stream = false;  // Set by the leader if the node has that service.
};

using OnDone = state::OnDone;

// One AgentRun, at the node that executes. Messages are sent in order, one at a time; those that
// wait are replaced by newer ones once kWaitingMessages do. After finish() nothing more is sent.
class RunStream {
 public:
  static constexpr std::size_t kWaitingMessages = 64;
  virtual ~RunStream() = default;  // An unfinished one ends with an error.
  virtual void send(const model::Execution& execution) = 0;
  // Sends the run's result to the leader that dispatched it, and calls `done` when it is committed.
  // False if this stream cannot, and the result must go through ExecutionDone.
  virtual bool try_deliver(const model::Execution& /*result*/, const OnDone& /*done*/) {
    return false;
  }
  virtual void finish(const Result<void>& status) = 0;  // An error ends it with its text.
  // Whether the caller still listens.
  virtual bool is_open() const = 0;
};

// A result that a node delivers. `uid` 0: of a node of the original, which knows the name only.
struct RunResult {
  model::Execution execution;
  std::uint64_t uid = 0;
};
struct RunResultAnswer {
  std::string from;     // The node's name.
  std::string payload;  // "saved", "retry" or "deleted".
  // Passed on to the leader, which took it. Callers of the original are then told
  // kServerIsNotLeader, which they take for success.
  bool was_forwarded = false;
};
inline std::function<void(Result<RunResultAnswer>)> ignore_response(OnDone done) {
  return [done = std::move(done)](const Result<RunResultAnswer>& answer) {
    done(answer ? Result<void>() : fail(answer.error()));
  };
}

using model::RaftConfiguration;
using model::RaftServer;

// What runs in the cluster.
struct ActiveRuns {
  std::vector<model::Execution> executions;
  std::string partial_because{};  // Not empty: some may be missing, and why.
};

// The cluster that a server without one is told to become a part of.
struct Adoption {
  std::uint64_t cluster_id = 0;
  std::uint64_t recovery_epoch = 0;
  std::string leader_name;
  // During bootstrap: the first Raft configuration, which the server is to store. `leader_name` is
  // then only the sender.
  std::vector<raft::InitialVoter> voters{};
};

// Asks for the promise to let `candidate` found the cluster: given to one candidate at a time, and
// only by servers that are part of no cluster and would choose the same one.
struct Founding {
  std::string candidate;
  std::vector<std::string> members;  // Names of all founders, sorted; the candidate among them.
  // What the Adoption will carry. 0 and empty if the candidate bootstraps alone.
  std::uint64_t cluster_id = 0;
  std::vector<raft::InitialVoter> voters{};
};

// What a server reports about its data and its cluster. Servers exchange it to choose a survivor
// after an outage and to find out who is fenced (recover/online).
struct Standing {
  std::string node_name;
  // For the others of its peers.json; otherwise it runs as a member of its group.
  bool is_waiting = false;
  // Of its peers.json, or of the one that its group began with; 0: none.
  std::uint64_t digest = 0;
  std::uint64_t last_term = 0;  // Of the last entry that it holds.
  std::uint64_t last_index = 0;
  std::uint64_t cluster_id = 0;
  std::uint64_t recovery_epoch = 0;
  bool has_leader = false;
  std::string address{};                          // host:port of its RPC.
  state::ClusterVersion max_cluster_version = 0;  // 0: it advertises none.
  std::uint64_t fenced_by = 0;                    // The later recovery epoch; 0: not fenced.
  // Its Raft configuration, without ids. A fenced server lists the servers that fenced it.
  std::vector<raft::Server> servers{};
  std::string leader_address{};  // Of the leader's RPC; empty without a leader.
  std::string gossip_address{};
  // The last recovery planned to reset the server that asked, and that server's log is unchanged.
  bool resets_asker = false;
  // Of the entry at last_index; 0: unknown. A running server has its current term in last_term.
  std::uint64_t log_term = 0;

  // The latest recovery epoch that this server knows of.
  std::uint64_t latest_epoch() const { return std::max(recovery_epoch, fenced_by); }
};

// A run that its node is to end, and why.
struct UnwantedRun {
  model::RunKey run;
  std::string why;
};

struct StopOrder {
  std::string node_name;  // Any other node refuses it: runs of one group have the same key on all.
  model::RunKey run;
  std::string why;
  // That the run was launched for; 0: any. A node with another one cannot know that it never began.
  std::uint64_t journal = 0;
  bool only_if_unstarted = false;  // A run whose work may have started is left alone.
};

// What every node answers.
class NodeService {
 public:
  virtual ~NodeService() = default;
  virtual void run(RunRequest request, std::shared_ptr<RunStream> stream) = 0;
  // Answers, and leaves the cluster in good order behind the answer. Conflict when that would cost
  // the quorum and it is not forced.
  virtual void leave(bool force, OnDone done) = 0;
  // Ends a run early; its end is delivered as ever. True: it has not begun and never will, also
  // when its order arrives later, so that its end may be recorded without the node.
  virtual Result<bool> stop_run(const StopOrder& order) = 0;
  using OnOutput = std::function<void(Result<model::OutputPart>)>;
  // `newest_bytes`: no more than the last ones that it has written; 0: all.
  virtual void read_output(const model::RunKey& run, std::uint64_t offset,
                           std::uint64_t newest_bytes, OnOutput done) = 0;
  // See node::NodeRuns::list_known().
  virtual Result<std::vector<model::KnownRun>> list_runs(Instant since) = 0;
};

// What servers answer beside that. SetJob, DeleteJob, ToggleJob, RunJob, DeleteExecutions and
// Submit go to control(). `is_forwarded`: another server passed the call on (it says so in the
// call's metadata), so it is done here or not at all.
class ServerService {
 public:
  virtual ~ServerService() = default;
  virtual state::Control& control(bool is_forwarded) = 0;
  // Runs `writing`, whose writes came in one call and may share an entry of the log.
  virtual void together(const Task& writing) { writing(); }
  virtual void find_job(std::string name, state::OnJob done) = 0;
  // Runs the permission check of a write on a worker, with this server's stored jobs.
  using StoreCheck = std::function<Result<void>(const store::Reader&)>;
  virtual void check_stored(const StoreCheck& /*check*/, const OnDone& done) {
    done(fail(ErrorCode::Unavailable, "no leader: this server is fenced or recovering",
              ErrorDetail::Fenced));
  }
  using OnResult = std::function<void(Result<RunResultAnswer>)>;
  // ExecutionDone.
  virtual void take_result(RunResult result, bool is_forwarded, OnResult done) = 0;
  virtual void set_execution(model::Execution execution, OnDone done) = 0;  // Never passed on.
  virtual ActiveRuns active_executions() = 0;
  // Of the runs that this node executes; by the state of the server that is asked.
  using OnUnwanted = std::function<void(Result<std::vector<UnwantedRun>>)>;
  virtual void find_unwanted(std::string node_name, std::vector<model::RunKey> runs,
                             OnUnwanted done) = 0;
  virtual RaftConfiguration raft_configuration() = 0;
  // Conflict when the server is alive, or the quorum at risk, and it is not forced.
  virtual void remove_peer(std::string id, bool force, bool is_forwarded, OnDone done) = 0;
  // A live server asks the leader to remove it; never forwarded. See cluster/leave_queue.h.
  virtual void request_leave(std::string /*node_name*/, OnDone done) {
    done(fail(not_leader_error()));
  }
  // A dead node counts as left from now on, and gives up its vote.
  virtual void force_leave(std::string node_name, bool force, bool is_forwarded, OnDone done) = 0;
  // The log index up to which a read must wait so that it misses nothing that was acknowledged
  // before; the leader answers it behind a barrier.
  using OnIndex = std::function<void(Result<std::uint64_t>)>;
  virtual void read_index(bool is_forwarded, OnIndex done) = 0;
  // Of this server's log. Told with each answer, so that who asked can wait until it is as far.
  virtual std::uint64_t applied_index() const = 0;
  virtual void transfer_leadership(std::string node_name, bool is_forwarded,
                                   OnDone done) = 0;  // "": to any.
  virtual void adopt(Adoption adoption, OnDone done) = 0;
  virtual void promise(Founding founding, OnDone done) = 0;  // An error says why not.
  virtual Standing standing(const Standing& asker) = 0;
};

}  // namespace dkron::rpc
