// Sites: the region of each simulated machine. East is active at first.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace dkron::sim {

struct Sites {
  std::vector<std::string> servers{};  // Empty if there is only one region.
  std::size_t east_servers = 0;
  std::size_t east_nodes = 0;

  bool has_standby() const { return !servers.empty(); }

  // A name ends with the machine's number, which has one digit.
  std::string region_of(const std::string& name) const {
    const auto number = static_cast<std::size_t>(name.back() - '0');
    const std::size_t in_east = name.starts_with("server") ? east_servers : east_nodes;
    return has_standby() && number > in_east ? "west" : "east";
  }

  // Jobs may ask for host=node1, so the first node of each region has that tag.
  std::string host_tag(const std::string& node) const {
    return node == "node" + std::to_string(east_nodes + 1) ? "node1" : node;
  }
};

}  // namespace dkron::sim
