#include "coordination/recover/new_epoch.h"

#include "domain/model/rows.h"
#include "storage/raft/identity.h"

namespace dkron::recover {

Result<void> check_log_unchanged(const Order& order, std::uint64_t held) {
  if (order.expected_last_index && *order.expected_last_index != held) {
    return fail(ErrorCode::Conflict,
                "the log of this server changed after the plan was made, so the cluster may have a "
                "leader again");
  }
  return {};
}

void overrule(const Fence& fence, Order* order) {
  if (fence.epoch <= order->overruled_epoch) return;
  order->overruled_epoch = fence.epoch;
  order->overruled_servers = fence.servers;
}

// An overruled recovery has used the indexes of its own step, and the fences of runs must grow.
std::uint64_t first_index_of(const Report& report) {
  const std::uint64_t steps =
      raft::recovery_count(report.epoch) - raft::recovery_count(report.old_identity.recovery_epoch);
  return report.kept_index + steps * kIndexStep;
}

std::uint64_t term_after(std::uint64_t term) {
  return (term / kTermStep + 2) * kTermStep;
}

store::Recovery record_of(const Order& order, const Report& report, Instant now) {
  store::Recovery record;
  record.set_epoch(report.epoch);
  model::set_time(record.mutable_at(), now);
  model::set_time(record.mutable_stopped_at(),
                  order.stopped_at.is_zero() ? now : std::min(order.stopped_at, now));
  record.set_node(order.node_name);
  record.set_old_node(report.old_identity.node_name);
  record.set_way(order.way);
  record.set_by(order.by);
  record.set_digest(report.digest);
  record.set_last_index(report.last_index);
  record.set_last_term(report.last_term);
  record.set_certain_index(report.certain_index);
  record.set_kept_index(report.kept_index);
  record.set_old_epoch(report.old_identity.recovery_epoch);
  for (const auto& [name, end] : order.followers) {
    auto& follower = *record.add_followers();
    follower.set_name(name);
    follower.set_last_index(end.index);
    follower.set_last_term(end.term);
  }
  for (const raft::Server& server : report.old_configuration) {
    if (server.is_voter) record.add_old_voters(server.node_name);
  }
  for (const raft::Server& server : order.peers) {
    if (server.is_voter) record.add_new_voters(server.node_name);
  }
  return record;
}

LeftBehind left_behind_by(const Order& order, const Report& report) {
  LeftBehind left{order.overruled_servers, report.kept_index, {}, order.overruled_epoch};
  for (const raft::Server& server : report.old_configuration) {
    if (server.node_name == report.old_identity.node_name) {
      left.previous_address = server.address;
    } else {  // Also a non-voter: it may be a standby that has become active.
      left.servers.push_back(server);
    }
  }
  return left;
}

}  // namespace dkron::recover
