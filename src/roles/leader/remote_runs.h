// RemoteRuns: the attempts that other nodes execute, as the leader follows them to their end.
//
// An attempt is tracked from its opening until its result is committed. While its node is alive it
// has one stream (an AgentRun call, or a share of the node's dispatch stream), which is reopened
// when it breaks: a node with a run journal responds to a second dispatch with what it has. The
// result arrives over the dispatch stream or through ExecutionDone; a Dkron 4 agent sends it in the
// stream's last message. An attempt is recorded as lost if its node is down or unreachable for
// `lost_after`, and a later result replaces that record. An attempt that a failed node never
// received moves to another node, or waits for one by `on_no_node`. One that a live node does not
// start in that time, for example because its disk hangs, is withdrawn, unless it starts first. A
// canceled one is dispatched only after its node has been told to stop it. The leader only;
// everything here is rebuilt from the replicated state. Main loop's thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "coordination/rpc/client/client.h"
#include "core/runner/services.h"
#include "core/state/changes.h"
#include "domain/config/config.h"
#include "lib/base/task_loop.h"
#include "roles/leader/orphaned_runs.h"
#include "roles/node/node_runs.h"
#include "storage/raft/node.h"

namespace dkron::secrets {
class Vault;
}

namespace dkron::leader {

class RemoteRuns {
 public:
  static constexpr Duration kLookEvery = seconds(1);
  // Orders that are sent in one turn of the loop; a job may run on a thousand nodes, and the first
  // order to a node opens a connection.
  static constexpr std::size_t kOrdersPerTurn = 64;
  // Between two attempts to open a stream, whatever is configured.
  static constexpr Duration kShortestPause = milliseconds(10);
  // Of what a run has written so far; shown by `/v1/busy`, and the last that is known of a lost
  // one.
  static constexpr std::size_t kTailBytes = 4096;
  // A run that lasts longer is recorded as started.
  static constexpr Duration kAnnounceAfter = milliseconds(200);
  // A node that was sent orders and has begun none for so long is unresponsive.
  static constexpr Duration kUnresponsiveAfter = seconds(10);
  // How long an executor that already has a withdrawn attempt may take to start it.
  static constexpr Duration kStartGrace = seconds(5);

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    const cluster::PeerTable& peers;
    rpc::RunClient& client;
    std::function<raft::Identity()> identity;  // Of this server's group.
    Duration lost_after{0};
    std::function<void(std::uint64_t uid, const model::Execution&)> on_began;
    // A run that lasts longer than kAnnounceAfter has begun.
    std::function<void(std::uint64_t uid, const model::Execution&)> on_started;
    // Commits a result that arrived on a stream, or one that the leader made up for a lost run.
    std::function<void(std::uint64_t uid, model::Execution, rpc::OnDone)> on_result;
    // Its node is gone and never got it: for another one. `stays` is called when it is certain
    // that it was not moved; only then is it offered again, or ordered.
    std::function<void(const state::AttemptOpened&, Task stays)> on_unbegun;
    config::RunOffers offers{};
    // Rewrites the job's executor settings for a Dkron 4 agent.
    std::function<void(model::Job*)> simplify = [](model::Job*) {};
    // Null: runs get no secrets, so those that need some fail.
    const secrets::Vault* vault = nullptr;
    // Whether `on_no_node` applies to it, so that it is dispatched until its node is known to be
    // gone.
    std::function<bool(const state::AttemptOpened&)> has_node_window =
        [](const state::AttemptOpened&) { return false; };
  };
  explicit RemoteRuns(Services services);
  ~RemoteRuns();

  // Idempotent. A new attempt for an unresponsive node that has no room (runner/admission.h) is
  // not sent, and fails at once.
  void dispatch(const state::AttemptOpened& attempt);
  // When an attempt that is dispatched now, or was at the steady time `since`, may be given up.
  Instant start_deadline(const model::Job& job, std::optional<Duration> since = {}) const;
  Duration start_timeout(const model::Job& job) const {
    return std::max(services_.lost_after, job.wait_for_node);
  }
  // Tells the node to end it, again and again until it ends.
  void cancel(const std::string& node, const node::RunKey& key, const std::string& why);
  void on_change(const state::AttemptFinished& change);
  void on_change(const state::AttemptMoved& change);
  void on_change(const state::JobDeleted& change);
  void on_change(const state::DeletedRunChanged& change);
  // What the nodes of these names run is looked at anew: one came, went or changed.
  void on_peer_change(const std::string& name);
  // From the next pause on.
  void set_offers(const config::RunOffers& offers) { services_.offers = offers; }
  // Leadership is over: the streams are closed, the runs go on.
  void stop();

  // Ordered, and not yet answered for by their node; those of nodes that are gone do not count.
  std::size_t waiting() const;
  runner::Backlog backlog(const std::string& node) const;
  // For how long the node has begun none of the runs that were sent to it.
  Duration silence_of(const std::string& node) const {
    const auto found = waiting_.find(node);
    if (found == waiting_.end() || !found->second.silent_since) return Duration(0);
    return services_.clock.steady() - *found->second.silent_since;
  }
  std::size_t size() const { return size_; }
  // Nodes that have not told yet what became of a run.
  std::vector<std::string> unanswered() const;
  // Of which nodes have told that they run; outputs left out.
  std::vector<model::Execution> running() const;

 private:
  struct Attempt;
  using Attempts = std::map<node::RunKey, std::unique_ptr<Attempt>>;

  void order_next();
  // `is_reattach`: the node has just said that it knows the attempt, so this cannot start it.
  void order(Attempt& attempt, bool is_reattach = false);
  void end_unstarted(Attempt& attempt);
  void await_result(Attempt& attempt, const std::string& why);
  void leave_unfit_node(Attempt& attempt, const std::string& why);
  void on_message(const std::string& node, const node::RunKey& key, model::Execution execution);
  void on_result(const std::string& node, const node::RunKey& key, model::Execution result,
                 rpc::OnDone done);
  void on_end(const std::string& node, const node::RunKey& key, const Result<void>& end);
  void order_later(Attempt& attempt);
  bool may_offer_again(const Attempt& attempt) const;
  void offer_elsewhere(Attempt& attempt);
  void answered(Attempt& attempt);
  void waits_no_more(const std::string& node);
  void tell_to_stop(Attempt& attempt);
  void on_stopped(Attempt& attempt, const Result<bool>& never_begins);
  void announce_long_runs();
  void look();
  void look(const cluster::Peer* peer, Attempt& attempt);
  void give_up(Attempt& attempt, const std::string& why);
  void fail_unbegun(Attempt& attempt, std::string why);
  void report(Attempt& attempt, model::Execution execution);
  void propose_end(Attempt& attempt);
  Attempt* find(const std::string& node, const node::RunKey& key);
  void erase(const std::string& node, const node::RunKey& key);

  Services services_;
  std::map<std::string, Attempts> nodes_;  // By the node's name.
  std::size_t size_ = 0;
  struct Waiting {
    std::size_t count = 0;
    std::optional<Duration> silent_since;  // The first order, or the last that it began.
  };
  std::map<std::string, Waiting> waiting_;  // By the node's name.
  // Their sum over the nodes that are alive; it holds for this revision of the peers only.
  mutable std::size_t waiting_sum_ = 0;
  mutable std::optional<std::uint64_t> summed_at_;
  OrphanedRuns orphans_;
  std::deque<std::pair<std::string, node::RunKey>> to_order_;
  std::size_t ordered_ = 0;  // In this turn.
  std::unique_ptr<Timer> turn_timer_;
  struct Announcement {
    Duration due{0};
    std::string node;
    node::RunKey key;
  };
  std::deque<Announcement> to_announce_;
  std::unique_ptr<Timer> announce_timer_;
  std::unique_ptr<Timer> look_timer_;
};

}  // namespace dkron::leader
