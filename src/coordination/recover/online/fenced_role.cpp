#include "coordination/recover/online/fenced_role.h"

#include <algorithm>
#include <utility>

#include "lib/base/log.h"

namespace dkron::recover {

FencedRole::FencedRole(const OnlineRecovery::Process& process, Fence fence, rpc::Standing own,
                       std::vector<raft::Server> configuration)
    : process_(process),
      fence_(std::move(fence)),
      own_(std::move(own)),
      configuration_(std::move(configuration)),
      watch_({process.loop, process.client.recovery(), [this] { return standing(); },
              [this] { return known_addresses(); },
              std::bind_front(&FencedRole::on_later_epoch, this)}),
      online_(process, {[this] { return standing(); },
                        [this] { return SurveyTargets{.other_servers = known_addresses()}; },
                        [] { return std::vector<store::FencedServer>(); },
                        [this] { return way_to_rejoin(); }}) {}

rpc::Standing FencedRole::standing() const {
  rpc::Standing standing = own_;
  standing.log_term = own_.last_term;
  standing.fenced_by = fence_.epoch;
  standing.servers = fence_.servers;
  return standing;
}

// Without gossip, this is how a server that has moved is found.
rpc::Standing FencedRole::on_standing(const rpc::Standing& asker) {
  const bool is_of_cluster = asker.cluster_id == own_.cluster_id && !asker.address.empty();
  if (is_of_cluster && callers_.size() < kSurveyLimit) callers_.insert(asker.address);
  watch_.on_request(asker);
  return standing();
}

std::vector<std::string> FencedRole::known_addresses() const {
  std::vector<std::string> addresses;
  addresses.reserve(fence_.servers.size() + configuration_.size() + callers_.size());
  for (const raft::Server& server : fence_.servers) addresses.push_back(server.address);
  for (const raft::Server& server : configuration_) addresses.push_back(server.address);
  addresses.insert(addresses.end(), callers_.begin(), callers_.end());
  return addresses;
}

void FencedRole::on_later_epoch(rpc::Standing later) {
  // After a failed reset, the next attempt is left to the operator.
  later.resets_asker = later.resets_asker && process_.last_error.empty();
  Transition transition = transition_for(own_, later, fence_.since);
  auto* fence = std::get_if<Fence>(&transition);
  if (fence == nullptr) return static_cast<void>(online_.begin_transition(transition));
  const bool is_led = later.has_leader && fence->epoch >= fence_.epoch;
  if (is_led) {
    leader_seen_at_ = process_.clock.steady();
    leader_gossip_address_ = later.gossip_address;
  }
  const bool has_moved =
      is_led && !std::ranges::equal(fence->servers, fence_.servers, {}, &raft::Server::address,
                                    &raft::Server::address);
  if (fence->epoch <= fence_.epoch && !has_moved) return;
  fence->own_address = fence_.own_address;
  fence_ = std::move(*fence);
  if (auto written = process_.write_fence(fence_); !written)
    log::warning("recovery: Could not update raft/fenced", {{"error", written.error()}});
}

std::optional<Reset> FencedRole::way_to_rejoin() const {
  if (!leader_seen_at_ || process_.clock.steady() - *leader_seen_at_ > kLeaderMemory)
    return std::nullopt;
  return Reset{leader_gossip_address_, fence_};
}

}  // namespace dkron::recover
