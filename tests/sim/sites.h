// Sites: where each simulated machine is. Of two regions, east is active at first.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/needs/needs.h"

namespace dkron::sim {

enum class Layout : std::uint8_t { OneSite, TwoRegions, ThreeSites };

struct Sites {
  std::vector<std::string> servers{};  // May be empty if there is only one site.
  std::size_t east_servers = 0;
  std::size_t east_nodes = 0;
  Layout layout = Layout::OneSite;
  std::map<std::string, needs::Program> programs{};  // Of the nodes that run an older one.
  // Servers run jobs, and a server knows only the members that it has reached since its start.
  bool servers_are_nodes = false;

  bool has_standby() const { return layout == Layout::TwoRegions; }
  bool has_three_sites() const { return layout == Layout::ThreeSites; }

  // Of three sites, the third has only the last server, and the second is preferred.
  bool is_witness(const std::string& name) const {
    return has_three_sites() && name == servers.back();
  }
  std::string site_of(const std::string& name) const {
    if (!has_three_sites()) return region_of(name);
    if (is_witness(name)) return "third";
    return name.back() % 2 == 0 ? "second" : "first";
  }
  int priority_of(const std::string& name) const { return site_of(name) == "second" ? 10 : 0; }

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
