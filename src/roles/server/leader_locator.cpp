#include "roles/server/leader_locator.h"

#include <algorithm>

namespace dkron::server {

bool LeaderLocator::is_stalled() const {
  return services_.is_disk_full() && services_.peers.nearest_servers().size() > 1;
}

std::string LeaderLocator::why_no_leader() const {
  return is_stalled() ? "this server's disk is full; free some space, or use another server"
                      : services_.why_no_quorum();
}

std::string LeaderLocator::leader_address() {
  if (is_stalled()) {
    ask_other_servers();
    return reported_address_;
  }
  const raft::Status status = services_.raft.status();
  if (!status.has_leader || status.leader_name == services_.node_name) return {};
  const auto leader =
      std::find_if(status.configuration.begin(), status.configuration.end(),
                   [&status](const raft::Server& s) { return s.node_name == status.leader_name; });
  return services_.peers.rpc_address(
      status.leader_name, leader != status.configuration.end() ? leader->address : std::string());
}

void LeaderLocator::ask_other_servers() {
  const Duration now = services_.clock.steady();
  if (now < next_question_at_) return;
  next_question_at_ = now + kAskInterval;
  const auto on_response = [this](const Result<rpc::RaftConfiguration>& configuration) {
    if (!configuration) return;
    for (const rpc::RaftServer& server : configuration->servers) {
      if (server.is_leader && server.id != services_.node_name) reported_address_ = server.address;
    }
  };
  for (const cluster::Peer* peer : services_.peers.alive_servers()) {
    if (peer->name != services_.node_name)
      services_.client.raft_configuration(peer->rpc_address, on_response);
  }
}

}  // namespace dkron::server
