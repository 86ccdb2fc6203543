#include "fencing_fenced_process.h"

#include <algorithm>

#include "sim_raft.h"

namespace dkron::sim {
namespace {

constexpr Duration kLeaderMemory = seconds(5);

}  // namespace

FencedProcess::FencedProcess(FencingWorld& world, FencingHost& host)
    : FencingProcess(world, host),
      log_(inspect_disk(host.disk)),
      watch_({loop_, *this, [this] { return standing(); },
              [this] { return survey_targets().other_servers; },
              [this](const rpc::Standing& later) { on_later_epoch(later); }}) {
  watch_.start({});
}

rpc::Standing FencedProcess::standing() const {
  rpc::Standing own;
  own.node_name = log_.node_name;
  own.last_term = log_.last_term;
  own.last_index = log_.last_index;
  own.cluster_id = log_.cluster_id;
  own.recovery_epoch = log_.recovery_epoch;
  own.address = SimRaft::address_of(log_.node_name);
  own.fenced_by = host_.fence->epoch;
  own.servers = host_.fence->servers;
  return own;
}

rpc::Standing FencedProcess::on_standing(const rpc::Standing& asker) {
  if (asker.cluster_id == log_.cluster_id) callers_.insert(asker.address);
  watch_.on_request(asker);
  return standing();
}

recover::SurveyTargets FencedProcess::survey_targets() const {
  std::vector<std::string> addresses;
  for (const raft::Server& server : host_.fence->servers) addresses.push_back(server.address);
  for (const raft::Server& server : log_.configuration) addresses.push_back(server.address);
  addresses.insert(addresses.end(), callers_.begin(), callers_.end());
  return {.other_servers = addresses};
}

std::optional<recover::Reset> FencedProcess::way_to_rejoin() const {
  if (!leader_seen_at_ || world_.time.now() - *leader_seen_at_ > kLeaderMemory) return std::nullopt;
  return recover::Reset{};
}

void FencedProcess::on_later_epoch(const rpc::Standing& later) {
  const recover::Fence& known = *host_.fence;
  const recover::Transition transition = recover::transition_for(standing(), later, known.since);
  const auto* fence = std::get_if<recover::Fence>(&transition);
  if (fence == nullptr) return give_way(transition);
  const bool is_led = later.has_leader && fence->epoch >= known.epoch;
  if (is_led) leader_seen_at_ = world_.time.now();
  const bool has_moved =
      is_led && !std::ranges::equal(fence->servers, known.servers, {}, &raft::Server::address,
                                    &raft::Server::address);
  if (fence->epoch > known.epoch || has_moved) record_fence(*fence);
}

}  // namespace dkron::sim
