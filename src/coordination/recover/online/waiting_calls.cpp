#include "coordination/recover/online/waiting_calls.h"

#include <algorithm>

namespace dkron::recover {

rpc::RaftConfiguration WaitingCalls::raft_configuration() {
  rpc::RaftConfiguration configuration;
  configuration.answered_by = services_.node_name;
  configuration.why_no_leader = refusal().error().message;
  for (const raft::Server& peer : services_.peers) {
    rpc::RaftServer server;
    server.id = peer.node_name;
    const bool is_known = std::ranges::find(services_.known, peer.node_name,
                                            &raft::Server::node_name) != services_.known.end();
    server.node_name = is_known ? peer.node_name : "(unknown)";
    server.address = peer.address;
    server.is_voter = peer.is_voter;
    server.protocol = "unknown";
    configuration.servers.push_back(std::move(server));
  }
  return configuration;
}

}  // namespace dkron::recover
