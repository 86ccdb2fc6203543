#include "storage/raft/consensus/progress_watch.h"

#include <algorithm>

#include "lib/base/log.h"

namespace dkron::raft {
namespace {

// A transfer must grow between two samples, so one that keeps failing is not progress.
constexpr Duration kTransferSampleInterval = seconds(1);

}  // namespace

bool ProgressWatch::Progress::update(Duration now, std::uint64_t new_index, bool is_waiting) {
  if (std::exchange(index, new_index) < new_index || !is_waiting) waiting_since.reset();
  if (is_waiting && !waiting_since) waiting_since = now;
  const bool was_stuck = std::exchange(is_stuck, is_waiting && now - *waiting_since >= kLimit);
  return is_stuck != was_stuck;
}

void ProgressWatch::update(const Facts& facts, Status* status) {
  update_commit(facts, status);
  update_lag(facts, status);
  std::erase_if(peers_, [status](const auto& peer) {
    return !std::ranges::contains(status->followers, peer.first, &Status::Follower::id);
  });
  for (Status::Follower& follower : status->followers)
    update_follower(facts.now, *status, &follower);
}

void ProgressWatch::update_commit(const Facts& facts, Status* status) {
  const bool is_leader = status->role == Status::Role::Leader;
  const std::uint64_t reached =
      is_leader ? status->commit_index : std::min(status->commit_index, facts.stored_index);
  const std::uint64_t target = is_leader ? status->last_log_index : facts.leader_commit;
  const bool is_waiting = status->has_leader && (reached < target || facts.lacks_space);
  const bool has_changed = commit_.update(facts.now, reached, is_waiting);
  status->cannot_commit = commit_.is_stuck;
  if (!has_changed || !status->has_leader) return;
  if (!commit_.is_stuck) return log::info("raft: Committing entries again");
  log::warning(is_leader ? "raft: Cannot commit: too few voters store new entries"
                         : "raft: This server has not reached the leader's commit index",
               {{"index", reached}, {"target_index", target}, {"waited", kLimit}});
}

// Under constant load, a follower may never have applied the very latest entry.
void ProgressWatch::update_lag(const Facts& facts, Status* status) {
  status->is_behind = false;
  if (!status->has_leader) return awaited_.reset();
  if (status->role == Status::Role::Leader || status->applied_index >= facts.leader_commit) {
    current_as_of_ = facts.now;
    return awaited_.reset();
  }
  if (awaited_ && status->applied_index >= awaited_->leader_commit)
    current_as_of_ = std::exchange(awaited_, std::nullopt)->now;
  if (!awaited_) awaited_ = facts;
  status->is_behind = !current_as_of_ || facts.now - *current_as_of_ > kLagLimit;
}

void ProgressWatch::update_follower(Duration now, const Status& status,
                                    Status::Follower* follower) {
  Peer& peer = peers_[follower->id];
  if (now - peer.sampled_at >= kTransferSampleInterval) {
    peer.sampled_at = now;
    const std::uint64_t before = std::exchange(peer.sent_bytes, sent_bytes_(follower->id));
    if (before > 0 && peer.sent_bytes > before) peer.log.waiting_since.reset();
  }
  const bool has_changed =
      peer.log.update(now, follower->match_index, follower->match_index < status.last_log_index);
  follower->is_stuck = peer.log.is_stuck;
  if (!has_changed) return;
  const auto server = std::ranges::find(status.configuration, follower->id, &Server::id);
  const std::string name = server == status.configuration.end() ? "" : server->node_name;
  if (!follower->is_stuck)
    return log::info("raft: A follower is making progress again", {{"server", name}});
  log::warning("raft: A follower is behind and is making no progress",
               {{"server", name},
                {"acknowledged_index", follower->match_index},
                {"last_index", status.last_log_index}});
}

}  // namespace dkron::raft
