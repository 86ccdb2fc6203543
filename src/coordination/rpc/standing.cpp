#include "coordination/rpc/standing.h"

namespace dkron::rpc {
namespace {

using ServerAddresses = google::protobuf::RepeatedPtrField<v1::ServerAddress>;

void add_servers(const std::vector<raft::Server>& servers, ServerAddresses* messages) {
  for (const raft::Server& server : servers) {
    v1::ServerAddress& message = *messages->Add();
    message.set_node_name(server.node_name);
    message.set_address(server.address);
    message.set_is_voter(server.is_voter);
  }
}

std::vector<raft::Server> to_servers(const ServerAddresses& messages) {
  std::vector<raft::Server> servers;
  for (const v1::ServerAddress& message : messages) {
    servers.push_back({0, message.node_name(), message.address(), message.is_voter()});
  }
  return servers;
}

}  // namespace

v1::ServerStanding to_message(const Standing& standing) {
  v1::ServerStanding message;
  message.set_node_name(standing.node_name);
  message.set_is_waiting(standing.is_waiting);
  message.set_digest(standing.digest);
  message.set_last_term(standing.last_term);
  message.set_last_index(standing.last_index);
  message.set_cluster_id(standing.cluster_id);
  message.set_recovery_epoch(standing.recovery_epoch);
  message.set_has_leader(standing.has_leader);
  message.set_max_cluster_version(standing.max_cluster_version);
  message.set_address(standing.address);
  message.set_fenced_by(standing.fenced_by);
  add_servers(standing.servers, message.mutable_servers());
  message.set_leader_address(standing.leader_address);
  message.set_gossip_address(standing.gossip_address);
  message.set_resets_asker(standing.resets_asker);
  message.set_log_term(standing.log_term);
  return message;
}

Standing to_standing(const v1::ServerStanding& message) {
  Standing standing;
  standing.node_name = message.node_name();
  standing.max_cluster_version = message.max_cluster_version();
  standing.is_waiting = message.is_waiting();
  standing.digest = message.digest();
  standing.last_term = message.last_term();
  standing.last_index = message.last_index();
  standing.cluster_id = message.cluster_id();
  standing.recovery_epoch = message.recovery_epoch();
  standing.has_leader = message.has_leader();
  standing.address = message.address();
  standing.fenced_by = message.fenced_by();
  standing.servers = to_servers(message.servers());
  standing.leader_address = message.leader_address();
  standing.gossip_address = message.gossip_address();
  standing.resets_asker = message.resets_asker();
  standing.log_term = message.log_term();
  return standing;
}

v1::RecoverRequest to_message(const RecoveryOrder& order) {
  v1::RecoverRequest message;
  message.set_plan_id(order.plan_id);
  message.set_node_name(order.node_name);
  message.set_recovery_epoch(order.recovery_epoch);
  message.set_last_index(order.log_end.index);
  message.set_log_term(order.log_end.term);
  for (const auto& [name, end] : order.followers) {
    auto& follower = *message.add_followers();
    follower.set_node_name(name);
    follower.set_last_index(end.index);
    follower.set_log_term(end.term);
  }
  message.set_overruled_epoch(order.overruled_epoch);
  add_servers(order.overruled_servers, message.mutable_overruled_servers());
  message.set_is_paused(order.is_paused);
  message.set_by(order.by);
  message.set_backup_index(order.backup_end.index);
  message.set_backup_history(order.backup_end.history);
  if (!order.stopped_at.is_zero()) message.set_stopped_at_ns(order.stopped_at.unix_nanos());
  return message;
}

RecoveryOrder to_order(const v1::RecoverRequest& message) {
  RecoveryOrder order;
  order.plan_id = message.plan_id();
  order.node_name = message.node_name();
  order.recovery_epoch = message.recovery_epoch();
  order.log_end = {message.last_index(), message.log_term()};
  for (const auto& follower : message.followers())
    order.followers[follower.node_name()] = {follower.last_index(), follower.log_term()};
  order.overruled_epoch = message.overruled_epoch();
  order.overruled_servers = to_servers(message.overruled_servers());
  order.is_paused = message.is_paused();
  order.by = message.by();
  order.backup_end = {message.backup_index(), message.backup_history()};
  if (message.stopped_at_ns() != 0)
    order.stopped_at = Instant::from_unix_nanos(message.stopped_at_ns());
  return order;
}

}  // namespace dkron::rpc
