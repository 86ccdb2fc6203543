#include "coordination/cluster/sites/site_tolerance.h"

#include <algorithm>
#include <set>

#include "lib/base/text/lists.h"

namespace dkron::cluster {
namespace {

SiteHealth assess_site(const std::string& name, const std::vector<ServerHealth>& servers) {
  SiteHealth site{name};
  std::size_t voters = 0;
  std::size_t remaining = 0;
  bool has_successor = false;
  for (const ServerHealth& server : servers) {
    if (!server.is_voter) continue;
    ++voters;
    if (server.placement.datacenter == name) {
      ++site.voters;
    } else if (server.status == "alive") {
      ++remaining;
      has_successor |= !server.placement.is_witness;
    }
  }
  site.can_be_lost = remaining > voters / 2 && has_successor;
  return site;
}

}  // namespace

std::vector<SiteHealth> assess_sites(const std::vector<ServerHealth>& servers) {
  std::set<std::string> names;
  for (const ServerHealth& server : servers) {
    if (server.is_voter && !server.placement.datacenter.empty())
      names.insert(server.placement.datacenter);
  }
  std::vector<SiteHealth> sites;
  sites.reserve(names.size());
  for (const std::string& name : names) sites.push_back(assess_site(name, servers));
  return sites;
}

Findings check_site_layout(std::vector<ServerHealth> servers) {
  std::erase_if(servers, [](const ServerHealth& server) { return !server.is_voter; });
  for (ServerHealth& server : servers) server.status = "alive";
  std::vector<SiteHealth> sites = assess_sites(servers);
  if (sites.size() < 2) return {};
  std::erase_if(sites, [](const SiteHealth& site) { return site.can_be_lost; });
  if (sites.empty()) return {};
  const auto with_reason = [voters = servers.size()](const SiteHealth& site) {
    if (2 * site.voters < voters) return site.name + " (all other voters are witnesses)";
    return site.name + " (" + std::to_string(site.voters) + " of " + std::to_string(voters) +
           " voters)";
  };
  return {make_finding("site_holds_quorum", "",
                       "the cluster stops if it loses site " + joined(sites, " or ", with_reason))};
}

}  // namespace dkron::cluster
