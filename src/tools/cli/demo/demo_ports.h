// DemoPorts: a block of free ports on one loopback address.
//
// A node's ports are closed while it is stopped, so the demo also keeps a UDP socket on each HTTP
// and RPC port. No node needs those, and they tell another demo that the block is taken.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lib/base/file.h"

namespace dkron::cli {

struct DemoPorts {
  static constexpr int kNodes = 4;
  static constexpr int kServers = 3;  // The first nodes.

  // Without `first`, it takes the first free block.
  static Result<DemoPorts> reserve(const std::string& address, std::optional<int> first);

  int http(int node) const { return first + node; }
  int ui() const { return http(kServers); }  // The agent has no HTTP port.
  int gossip(int node) const { return first + kNodes + node; }
  int rpc(int node) const { return first + 2 * kNodes + node; }
  std::string endpoint(int port) const { return address + ":" + std::to_string(port); }
  Result<UniqueFd> listen(int port) const;
  UniqueFd connect(int port) const;  // Not open if nothing listens there.
  bool is_listening(int port) const { return connect(port).is_open(); }

  std::string address;
  int first = 0;
  std::vector<UniqueFd> reservations{};
};

}  // namespace dkron::cli
