#include "coordination/cluster/sites/leader_steering.h"

#include <algorithm>
#include <utility>

#include "lib/base/assert.h"
#include "lib/base/log.h"

namespace dkron::cluster {

LeaderSteering::LeaderSteering(Services services) : services_(std::move(services)) {
  DK_ASSERT(services_.election_timeout > Duration(0));
  services_.hand_over.avoid([this] {
    observe(services_.raft.status());  // A server may have been promoted since the last tick.
    return servers_to_avoid();
  });
}

void LeaderSteering::start() {
  term_.begin();
  // A server that is elected without the keys has lacked them for a while, so it need not wait.
  could_decrypt_at_ = services_.clock.steady() - kKeylessDelay;
  tick();
}

void LeaderSteering::stop() {
  term_.end();
  current_since_.clear();
  commits_.clear();
}

void LeaderSteering::tick() {
  const std::string& name = services_.own_name;
  const bool is_witness = services_.peers.is_witness(name);
  term_.after(is_witness ? kWitnessTick : kTick, [this] { tick(); });
  observe(services_.raft.status());
  const Duration now = services_.clock.steady();
  if (can_decrypt(name)) could_decrypt_at_ = now;
  const std::string successor = find_successor(Duration(0));
  if (is_transferring_ || successor.empty() || rank_of(successor) <= rank_of(name)) return;
  if (is_witness) {
    log::info("dkron: Transferring leadership, because this server is a witness",
              {{"to", successor}});
    return transfer(successor);
  }
  if (can_decrypt(successor) == can_decrypt(name)) return follow_priority();
  if (now - could_decrypt_at_ < kKeylessDelay) return;
  could_decrypt_at_ = now;
  log::warning("secrets: Transferring leadership, because this server cannot decrypt all secrets",
               {{"to", successor}});
  transfer(successor);
}

// Under load, a distant voter always lacks the latest entries, so it is measured against those that
// were committed a moment ago.
void LeaderSteering::observe(const raft::Status& status) {
  const Duration now = services_.clock.steady();
  commits_[now] = std::max<std::uint64_t>(status.commit_index, 1);
  commits_.erase(commits_.begin(), commits_.lower_bound(now - 2 * services_.election_timeout));
  const auto before = std::exchange(current_since_, {});
  for (const raft::Server& server : status.configuration) {
    const std::string& name = server.node_name;
    const auto follower =
        std::ranges::find(status.followers, server.id, &raft::Status::Follower::id);
    if (!server.is_voter || follower == status.followers.end() ||
        now - follower->heard_at > services_.election_timeout ||
        follower->match_index < commits_.begin()->second)
      continue;
    const Peer* peer = services_.peers.find(name);
    if (peer != nullptr && (peer->is_witness || peer->is_draining)) continue;
    // Nothing runs while a witness leads, so it waits for neither gossip nor a health check.
    const auto health = services_.health(name);
    if (services_.peers.is_witness(services_.own_name) || (health && health->is_fit))
      current_since_[name] = before.contains(name) ? before.at(name) : now;
  }
}

bool LeaderSteering::can_decrypt(const std::string& server) const {
  return services_.health(server).value_or(Health()).can_decrypt;
}

LeaderSteering::Rank LeaderSteering::rank_of(const std::string& server) const {
  const Peer* peer = services_.peers.find(server);
  return {!services_.peers.is_witness(server), can_decrypt(server),
          peer == nullptr ? 0 : peer->leader_priority};
}

// A voter that reaches this server may not reach a quorum, so one that was just tried comes last.
std::string LeaderSteering::find_successor(Duration current_for) const {
  const Duration now = services_.clock.steady();
  const auto order = [&](const std::string& name) {
    const Duration rest = tried_at_.contains(name) ? now - tried_at_.at(name) : kKeylessDelay;
    return std::pair(std::min(rest, kKeylessDelay), rank_of(name));
  };
  std::string best;
  for (const auto& [name, since] : current_since_) {
    if (now - since >= current_for && (best.empty() || order(name) > order(best))) best = name;
  }
  return best;
}

// Non-voters count, because a region switch promotes them just before its transfer. Voters without
// the keys stay eligible if no other voter can lead, but a switch requires one that has them.
std::set<std::string> LeaderSteering::servers_to_avoid() const {
  const raft::Status status = services_.raft.status();
  Rank best;
  for (const raft::Server& server : status.configuration) {
    if (server.is_voter && current_since_.contains(server.node_name))
      best = std::max(best, rank_of(server.node_name));
  }
  std::set<std::string> avoided;
  for (const raft::Server& server : status.configuration) {
    const std::string& name = server.node_name;
    const bool needs_keys = !server.is_voter || services_.peers.regions().has_unfinished_switch();
    if (needs_keys ? !can_decrypt(name) : rank_of(name) < best) avoided.insert(name);
  }
  return avoided;
}

void LeaderSteering::follow_priority() {
  // A switch decides by itself where the leader is.
  if (services_.peers.regions().has_unfinished_switch()) return;
  const Duration now = services_.clock.steady();
  if (now - followed_priority_at_ >= kCalmTime) stable_time_ = kStableTime;
  const std::string successor = find_successor(stable_time_);
  if (successor.empty() || rank_of(successor) <= rank_of(services_.own_name)) return;
  followed_priority_at_ = now;
  stable_time_ = std::min(2 * stable_time_, kLongestStableTime);
  log::info("dkron: Transferring leadership to a server with a higher leader-priority",
            {{"to", successor}});
  transfer(successor);
}

void LeaderSteering::transfer(const std::string& successor) {
  DK_ASSERT(!is_transferring_);
  is_transferring_ = true;
  // A transfer that succeeds ends the term, so the term must not cancel this callback.
  services_.hand_over.start(successor, [this, successor](const Result<void>& result) {
    is_transferring_ = false;
    tried_at_[successor] = services_.clock.steady();
    current_since_.erase(successor);
    if (!result)
      log::warning("dkron: Could not transfer leadership",
                   {{"to", successor}, {"error", result.error()}});
  });
}

}  // namespace dkron::cluster
