#include "recover/online/left_behind_watch.h"

#include <algorithm>
#include <utility>

#include "base/log.h"

namespace dkron::recover {

// The longest log, and when any of them had a leader.
std::map<std::uint64_t, LeftBehindWatch::Group> LeftBehindWatch::sum_up(
    const RecoveredGroup& own, const std::vector<FoundServer>& found) {
  std::map<std::uint64_t, Group> groups;
  for (const FoundServer& server : found) {
    if (!is_for_us(own, server.standing)) continue;
    const auto [entry, is_new] =
        groups.try_emplace(server.standing.recovery_epoch, Group{server, {}});
    Group& group = entry->second;
    group.addresses.insert(server.standing.address);
    if (is_new) continue;
    rpc::Standing& sum = group.sum.standing;
    if (server.standing.has_leader && !sum.has_leader) group.sum.name = server.name;
    sum.has_leader = sum.has_leader || server.standing.has_leader;
    sum.last_index = std::max(sum.last_index, server.standing.last_index);
    sum.led.insert(sum.led.end(), server.standing.led.begin(), server.standing.led.end());
  }
  return groups;
}

LeftBehindWatch::LeftBehindWatch(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {
  look();
}

void LeftBehindWatch::look() {
  is_looking_ = true;
  std::map<std::string, raft::Server> servers = std::exchange(met_, {});
  for (raft::Server& server : services_.servers())
    servers.try_emplace(server.address, std::move(server));
  std::vector<raft::Server> list;
  for (auto& [address, server] : servers) list.push_back(std::move(server));
  const auto search = std::make_shared<GroupSearch>(services_.client, services_.standing());
  timer_->start(kLookLimit, [search] { search->stop(); });
  search->start(list, [self = std::weak_ptr(self_)](const std::vector<FoundServer>& found) {
    if (const auto alive = self.lock()) (*alive)->take(found);
  });
}

void LeftBehindWatch::take(const std::vector<FoundServer>& found) {
  is_looking_ = false;
  RecoveredGroup own = services_.own();
  own.now = services_.clock.wall();
  // A server that has just joined does not know its past yet.
  if (!own.recoveries.empty()) {
    for (auto& [epoch, group] : sum_up(own, found)) judge(own, std::move(group));
  }
  timer_->start(kLookEvery, [this] { look(); });
}

void LeftBehindWatch::judge(const RecoveredGroup& own, Group other) {
  const std::uint64_t epoch = other.sum.standing.recovery_epoch;
  const auto known = to_stop_.find(epoch);
  if (known != to_stop_.end()) {
    const std::optional<Duration> told_at = known->second.told_at;
    if (told_at && services_.clock.steady() - *told_at < kWordHolds)
      return known->second.addresses.merge(other.addresses);
    to_stop_.erase(known);
  }
  if (!recover::gives_way(own, other.sum.standing)) {
    to_stop_[epoch] = {std::move(other.addresses)};
  } else if (other.sum.standing.has_leader && !is_leaving_) {
    is_leaving_ = true;
    services_.on_give_way(other.sum);
  }
}

bool LeftBehindWatch::meet(const rpc::Standing& other) {
  if (!is_for_us(services_.own(), other)) return false;
  if (is_leaving_) return true;
  const auto known = to_stop_.find(other.recovery_epoch);
  // One that is about to start has no address yet.
  if (known != to_stop_.end() &&
      (other.address.empty() || known->second.addresses.contains(other.address))) {
    // Nobody stops for a server without a leader. Renewing the verdict would make it hold forever.
    if (!services_.own().has_leader) return false;
    if (!known->second.told_at) {
      log::warning("agent: Split brain: asking a server from another recovery epoch to shut down",
                   {{"server", other.node_name}, {"address", other.address}});
    }
    known->second.told_at = services_.clock.steady();
    return false;
  }
  if (!other.address.empty() && met_.size() < kMaxMet) {
    met_[other.address] = {raft::server_id(other.node_name), other.node_name, other.address, true};
    if (!is_looking_) look();
  }
  return true;
}

}  // namespace dkron::recover
