#include "agent/server_shutdown.h"

#include <utility>

#include "lib/base/log.h"

namespace dkron::agent {
namespace {

constexpr Duration kTransferTimeout = cluster::HandOver::kWaitLimit + seconds(5);
constexpr Duration kQuorumPoll = milliseconds(500);
constexpr int kQuorumChecksPerWarning = 60;
// A leader that removes itself causes an election, so it first waits for a transfer to succeed and
// for the other leaving servers to ask.
constexpr int kPollsBeforeOwnRemoval = 4;
constexpr Duration kRemovalTimeout = seconds(8);
constexpr Duration kRemovalBackoff = milliseconds(500);
// A client that does not read its response must not hold up the process.
constexpr Duration kApiCloseTimeout = seconds(3);

}  // namespace

using Draining = cluster::LeaveCheck::Draining;

ServerShutdown::ServerShutdown(Services services)
    : services_(std::move(services)),
      leave_check_({services_.core.loop(), services_.replica.raft(), services_.core.peers(),
                    services_.core.client(), services_.core.config().node_name}),
      phase_timer_(services_.core.loop().make_timer()),
      transfer_timer_(services_.core.loop().make_timer()),
      removal_timer_(services_.core.loop().make_timer()) {}

void ServerShutdown::leave(bool force, rpc::OnDone done) {
  is_forced_ |= force;
  if (is_stopping() && how_ == cluster::Stop::Leave) return done({});
  if (is_stopping())
    return done(fail(ErrorCode::Conflict,
                     "this server is already shutting down and remains a voter. Remove it "
                     "afterwards with `dkron leave --node`"));
  const auto decide = [this, done = std::move(done)](Result<void> allowed) {
    if (allowed && !is_stopping()) {
      log::info("agent: Called member stop, now stopping");
      services_.core.loop().post([this] { services_.core.options().on_leave(); });
    }
    done(std::move(allowed));
  };
  if (force) return decide({});
  leave_check_.check(services_.core.config().node_name, Draining::Excluded, decide);
}

void ServerShutdown::start(cluster::Stop how, std::function<void(std::size_t)> stopped) {
  if (is_stopping()) return;
  how_ = how;
  stopped_ = std::move(stopped);
  services_.leader.control().refuse_new();
  transfer_leadership();
}

void ServerShutdown::transfer_leadership() {
  phase_ = Phase::TransferringLeadership;
  const bool is_leader = services_.replica.raft().status().role == raft::Status::Role::Leader;
  if (!is_leader || !leave_check_.has_successor()) return drain();
  log::info("dkron: Transferring leadership");
  has_tried_transfer_ = true;
  phase_timer_->start(kTransferTimeout, [this] { drain(); });
  services_.hand_over.start("", [this](const Result<void>& transferred) {
    if (!transferred)
      log::warning("dkron: Could not transfer leadership", {{"error", transferred.error()}});
    drain();
  });
}

void ServerShutdown::on_leadership_established() {
  if (is_stopping()) keep_transferring_leadership();
}

// A leader that shuts down launches nothing, so another server must lead as soon as one can. When
// all servers shut down together, each would pass leadership to the next. A server that has tried
// before therefore waits until the others' tags can show that they are draining.
void ServerShutdown::keep_transferring_leadership() {
  if (!services_.leader.is_established()) return;
  const bool is_retry = std::exchange(has_tried_transfer_, true);
  transfer_timer_->start(is_retry ? Core::kTellTime : Duration(0), [this] {
    if (!services_.leader.is_established()) return;
    if (!leave_check_.has_successor()) return keep_transferring_leadership();
    services_.hand_over.start("", [this](const Result<void>& transferred) {
      if (transferred) return;
      log::debug("dkron: Could not transfer leadership", {{"error", transferred.error()}});
      keep_transferring_leadership();
    });
  });
}

void ServerShutdown::drain() {
  if (phase_ != Phase::TransferringLeadership) return;
  phase_ = Phase::Draining;
  phase_timer_->cancel();
  services_.leader.stop_launching();
  keep_transferring_leadership();
  services_.core.drain([this](std::size_t runs_left) {
    runs_left_ = runs_left;
    if (how_ == cluster::Stop::Pause) return close();
    phase_ = Phase::AwaitingRemoval;
    await_removal();
  });
}

// Servers may have failed during the drain. If the remaining ones cannot commit the removal, they
// lose their leader, and restarting this server would not help them. The leader has the last word
// (cluster/leave_queue.h); this check decides when there is no leader.
void ServerShutdown::await_removal() {
  if (is_forced_) return remove_from_raft();
  const std::string& name = services_.core.config().node_name;
  leave_check_.check(name, Draining::Counted, [this](const Result<void>& allowed) {
    if (!allowed) return keep_waiting(allowed.error());
    if (!leave_check_.has_successor() || !services_.leaderless.is_leader_near()) return close();
    request_leave();
  });
}

void ServerShutdown::request_leave() {
  const bool is_leader = services_.locator.is_leader();
  polls_as_leader_ = is_leader ? polls_as_leader_ + 1 : 0;
  const std::string leader = polls_as_leader_ > kPollsBeforeOwnRemoval
                                 ? services_.core.addresses().rpc()
                                 : services_.locator.leader_address();
  if (leader.empty())
    return keep_waiting({ErrorCode::Unavailable, "no other server is the leader"});
  services_.core.client().request_leave(leader, services_.core.config().node_name,
                                        [this](const Result<void>& removed) {
                                          if (removed) return close();
                                          keep_waiting(removed.error());
                                        });
}

void ServerShutdown::keep_waiting(const Error& reason) {
  if (services_.core.options().is_urged() || !services_.leaderless.is_leader_near()) {
    log::warning("dkron: Shutting down without leaving the Raft configuration",
                 {{"reason", reason}});
    how_ = cluster::Stop::Pause;
    return close();
  }
  // Other errors are usual during an election, and are reported only if they last.
  const bool is_first_conflict =
      reason.code == ErrorCode::Conflict && !std::exchange(was_needed_, true);
  if (++waits_ % kQuorumChecksPerWarning == 0 || is_first_conflict) {
    log::warning(
        "dkron: Waiting until this server is safe to remove; `dkron leave --force` overrides this",
        {{"reason", reason}});
  }
  removal_timer_->start(kQuorumPoll, [this] { await_removal(); });
}

void ServerShutdown::remove_from_raft() {
  phase_ = Phase::Removing;
  phase_timer_->start(kRemovalTimeout, [this] { close(); });
  request_removal();
}

// Retried through an election too: the others may have no quorum while this vote still counts.
void ServerShutdown::request_removal() {
  if (phase_ != Phase::Removing) return;
  const auto on_response = [this](const Result<void>& removed) {
    const bool is_removed = removed || removed.error().code == ErrorCode::NotFound;
    if (is_removed || !leave_check_.has_successor() || !services_.leaderless.is_leader_near())
      return close();
    removal_timer_->start(kRemovalBackoff, [this] { request_removal(); });
  };
  const std::string leader = services_.locator.leader_address();
  if (leader.empty())
    return on_response(fail(ErrorCode::Unavailable, "no other server is the leader"));
  services_.core.client().remove_peer(
      leader, services_.core.config().node_name, true, [on_response](const Result<void>& removed) {
        if (!removed && removed.error().code != ErrorCode::NotFound)
          log::warning("dkron: Could not leave the Raft configuration",
                       {{"error", removed.error()}});
        on_response(removed);
      });
}

void ServerShutdown::close() {
  if (phase_ >= Phase::Closing) return;
  phase_ = Phase::Closing;
  if (is_leaving_permanently()) services_.core.refresh_tags();
  services_.leader.control().give_up_waiting();
  services_.core.membership().leave(how_, [this] {
    has_left_gossip_ = true;
    finish();
  });
  const auto on_api_closed = [this] {
    is_api_closed_ = true;
    finish();
  };
  phase_timer_->start(kApiCloseTimeout, on_api_closed);
  services_.close_api(on_api_closed);
}

void ServerShutdown::finish() {
  if (phase_ != Phase::Closing || !has_left_gossip_ || !is_api_closed_) return;
  phase_ = Phase::Stopped;
  phase_timer_->cancel();
  services_.core.stop_network();
  services_.core.data_watch().check_now();
  services_.replica.close();
  std::exchange(stopped_, nullptr)(runs_left_);
}

}  // namespace dkron::agent
