#include "coordination/recover/online/transition.h"

#include "coordination/recover/backup/backup_source.h"
#include "lib/base/log.h"
#include "lib/base/try.h"

namespace dkron::recover {
namespace {

Result<void> recover_from_own_data(const rpc::RecoveryOrder& request, const Path& data,
                                   const std::string& rpc_address) {
  Order order = order_for(request, data, rpc_address);
  if (order.backup_end.index != 0) {
    order.backup_location = find_backup_location(data);
    if (order.backup_location.empty())
      return fail(ErrorCode::Conflict, "this server has no continuous backup. Make a new plan");
  }
  DK_ASSIGN(const auto report, prepare(order, system_clock()));
  DK_TRY(decide(data));
  DK_ASSIGN(const auto backup, finish(data));
  log::warning("recovery: Recovered the cluster from this server's data",
               {{"last_index", report.last_index},
                {"certain_index", report.certain_index},
                {"entries_from_backup", report.continuous_backup.entries},
                {"recovery_epoch", report.epoch},
                {"backup", backup.string()}});
  return {};
}

}  // namespace

Transition transition_for(const rpc::Standing& own, const rpc::Standing& later, Instant now) {
  Fence fence{later.latest_epoch(), now, later.servers, own.address};
  // A server that has just joined lists no servers.
  if (fence.servers.empty() && later.fenced_by == 0)
    fence.servers = {{0, later.node_name, later.address, true}};
  if (later.resets_asker) return Reset{later.gossip_address, fence};
  return fence;
}

Result<void> carry_out(const Transition& transition, const Path& data_directory,
                       const std::string& rpc_address) {
  if (const auto* order = std::get_if<rpc::RecoveryOrder>(&transition))
    return recover_from_own_data(*order, data_directory, rpc_address);
  const auto* wanted = std::get_if<Reset>(&transition);
  if (wanted == nullptr) return {};
  DK_ASSIGN(const auto backup, reset(data_directory, wanted->gossip_address, wanted->fence.epoch));
  log::warning("recovery: Reset this server; it will resync from the recovered cluster",
               {{"backup", backup.string()}});
  return {};
}

Transition after_failure(Transition transition) {
  // As a normal server it would be told to reset again at once.
  if (const auto* wanted = std::get_if<Reset>(&transition)) return wanted->fence;
  return transition;
}

Order order_for(const rpc::RecoveryOrder& request, const Path& data,
                const std::string& rpc_address) {
  Order order;
  order.data_directory = data;
  order.node_name = request.node_name;
  order.address = rpc_address;
  order.way = "online plan " + request.plan_id;
  order.by = request.by;
  order.peers = {{raft::server_id(request.node_name), request.node_name, rpc_address, true}};
  order.is_paused = request.is_paused;
  order.expected_last_index = request.log_end.index;
  order.followers = request.followers;
  order.overruled_epoch = request.overruled_epoch;
  order.overruled_servers = request.overruled_servers;
  order.backup_end = request.backup_end;
  order.stopped_at = request.stopped_at;
  return order;
}

}  // namespace dkron::recover
