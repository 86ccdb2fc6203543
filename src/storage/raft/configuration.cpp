#include "storage/raft/configuration.h"

#include "storage/raft/transport/address.h"

namespace dkron::raft {

std::vector<Server> servers_of(const struct raft_configuration& configuration) {
  std::vector<Server> servers;
  for (unsigned i = 0; i < configuration.n; ++i) {
    const struct raft_server& server = configuration.servers[i];
    const NamedAddress named = split_server_address(server.address);
    servers.push_back({server.id, named.node_name, named.host_port, server.role == RAFT_VOTER});
  }
  return servers;
}

}  // namespace dkron::raft
