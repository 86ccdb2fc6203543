#include "coordination/cluster/regions/region_status.h"

#include "coordination/cluster/regions/region_keeper.h"
#include "domain/model/rows.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"

namespace dkron::cluster {
namespace {

constexpr Duration kSwitchTimeLimit = seconds(30);
constexpr std::size_t kJobsPerFinding = 10;

std::string lag_text(Duration lag) {
  return format_duration(std::chrono::ceil<milliseconds>(lag));
}

std::string unplaced_text(const JobSample& jobs) {
  return "no live node there has the tags and the executor of " + std::to_string(jobs.count) +
         (jobs.count == 1 ? " enabled job" : " enabled jobs");
}

RegionServer assess_region_server(const RegionFacts& facts, const store::Regions::Server& listed) {
  RegionServer server{listed.name(), std::ranges::count(facts.voters, listed.name()) > 0};
  server.is_witness = facts.peers.is_witness(server.name);
  if (facts.can_decrypt.contains(server.name) && !server.is_witness)
    server.can_decrypt = facts.can_decrypt.at(server.name);
  if (listed.has_synced_at()) {
    // Once the heartbeats stop, anything since then may be missing.
    Instant until = model::get_time(facts.peers.regions().updated_at());
    if (!facts.has_leader || until + 2 * RegionKeeper::kHeartbeat < facts.now) until = facts.now;
    server.lag = std::max(until - model::get_time(listed.synced_at()), Duration(0));
  }
  // In an outage, a failed health check shows sooner than gossip that a server is gone.
  const bool is_up = facts.peers.is_alive_server(server.name) &&
                     (facts.has_leader || facts.can_decrypt.contains(server.name));
  server.status = !is_up                           ? "down"
                  : !server.lag                    ? "joining"
                  : *server.lag > kStandbyLagLimit ? "lagging"
                                                   : "current";
  return server;
}

void assess_standby(const RegionFacts& facts, const std::string& name, Region* region,
                    Findings* findings) {
  const RegionServer best = std::ranges::min(region->servers, {}, [](const RegionServer& server) {
    return std::tuple(server.is_witness, !server.lag, server.status == "down", server.lag);
  });
  region->lag = best.lag;
  auto& problems = region->problems;
  // Without a leader, the lag is the age of the outage, which is no obstacle to a failover.
  const bool is_behind = best.status == "down" || (best.status == "lagging" && facts.has_leader);
  if (best.status == "down") problems.emplace_back("none of its servers with data is reachable");
  if (best.status == "joining") problems.emplace_back("its servers are still copying the state");
  if (is_behind && best.lag) problems.push_back("it is " + lag_text(*best.lag) + " behind");
  bool has_key = false;
  for (const RegionServer& server : region->servers) {
    has_key |= server.can_decrypt.value_or(false);
    if (!server.can_decrypt.value_or(true))
      problems.push_back(server.name + " cannot decrypt the secrets");
    if (!is_behind && (server.status == "down" || server.status == "lagging"))
      findings->push_back(make_finding("standby_down", server.name,
                                       "standby server " + server.name + " is " + server.status));
  }
  const bool is_checked = facts.jobs_without_node.contains(name);
  if (is_checked) region->jobs_without_node = facts.jobs_without_node.at(name);
  if (region->jobs_without_node.count > 0)
    problems.push_back(unplaced_text(region->jobs_without_node));
  if (problems.empty() && !has_key)
    problems.emplace_back("no server there has confirmed that it can decrypt the secrets");
  if (problems.empty() && !is_checked) problems.emplace_back("the jobs have not been checked yet");
  if (problems.empty()) return;
  const std::string cause = "standby region " + name + " is not ready: " + joined(problems, "; ");
  const std::string& node = region->servers.front().name;
  findings->push_back(is_behind ? make_finding("standby_lagging", node, cause)
                                : make_finding("standby_not_ready", node, cause));
  JobSample shown;
  shown.add(region->jobs_without_node, kJobsPerFinding);
  findings->back().jobs = std::move(shown.examples);
}

// Both sites have the same region unless somebody sets it.
Findings check_passive_voters(const PeerTable& peers) {
  const std::vector<const Peer*> servers = peers.alive_servers();
  Findings found;
  for (const Peer* server : servers) {
    if (!server->is_passive || server->is_standby) continue;
    found.push_back(make_finding(
        "standby_refused", server->name,
        server->name + " is passive, but in the active region " + server->region +
            ", so it votes and gets runs",
        "If it is meant to be a standby, remove it, and add it again with another region"));
  }
  return found.size() < servers.size() ? found : Findings();
}

// Empty if the server can get a vote.
std::string obstacle_to_voting(const RegionServer& server) {
  if (server.status != "current") return server.name + " is " + server.status;
  if (server.is_witness) return "";
  if (!server.can_decrypt) return server.name + " has not responded to a health check";
  return *server.can_decrypt ? "" : server.name + " cannot decrypt the secrets";
}

}  // namespace

RegionStatus assess_regions(const RegionFacts& facts) {
  const store::Regions& stored = facts.peers.regions();
  RegionStatus status;
  status.active = facts.peers.active_region();
  Region& active = status.regions[status.active];
  if (state::has_standby(stored)) {
    for (const store::Regions::Server& server : stored.servers())
      status.regions[server.region()].servers.push_back(assess_region_server(facts, server));
  } else {
    for (const std::string& name : facts.voters)
      active.servers.push_back(
          {name, true, facts.peers.is_alive_server(name) ? "current" : "down"});
  }
  if (!facts.has_leader)
    active.problems = {
        "this server reaches no leader there. If its servers are lost, run `dkron recover`"};
  for (auto& [name, region] : status.regions) {
    if (name != status.active) assess_standby(facts, name, &region, &status.findings);
  }
  for (const std::string& name : stored.former()) {
    if (status.regions.contains(name)) continue;
    status.regions[name].problems = {"a recovery left it without servers"};
    status.findings.push_back(make_finding("standby_not_ready", "",
                                           "a recovery left region " + name + " without servers",
                                           "Rejoin or replace them, or run `dkron recover forget " +
                                               name + "` if the region is permanently gone"));
  }
  if (stored.active().empty()) add_findings(&status.findings, check_passive_voters(facts.peers));
  for (const auto& [name, peer] : facts.peers.all()) {
    if (peer.is_alive() && status.regions.contains(peer.region))
      ++status.regions[peer.region].live_nodes;
  }
  for (const auto& [name, peer] : facts.peers.empty_servers()) {
    if (peer.region == status.active || state::is_standby(stored, name)) continue;
    if (const std::string why = why_not_standby(peer, stored); !why.empty())
      status.findings.push_back(
          make_finding("standby_refused", name,
                       (name + " of region ").append(peer.region).append(" cannot join: " + why)));
  }
  if (!stored.has_unfinished_switch()) return status;
  const store::Regions::Switch& unfinished =
      status.unfinished_switch.emplace(stored.unfinished_switch());
  if (const Instant since = model::get_time(unfinished.since());
      since + kSwitchTimeLimit < facts.now) {
    status.findings.push_back(make_finding("region_switch_unfinished", "",
                                           "the switch to region " + unfinished.to() +
                                               " has been unfinished since " +
                                               format_rfc3339(since.floor_seconds())));
  }
  return status;
}

Result<SwitchPlan> plan_switch(const RegionStatus& status, const std::string& to) {
  if (!status.regions.contains(to) || status.regions.at(to).servers.empty())
    return fail(
        ErrorCode::NotFound,
        "region " + go::quote(to) + " has no servers in this cluster; see `dkron region status`");
  if (const auto& unfinished = status.unfinished_switch) {
    if (to == unfinished->to())
      return SwitchPlan{true, "Continue the switch to region " + to + ".\n"};
    if (to == status.active)
      return SwitchPlan{true,
                        "Reverse the unfinished switch, so that region " + to + " stays active.\n"};
    return fail(ErrorCode::Conflict,
                "switch refused: the switch to region " + unfinished->to() + " is unfinished");
  }
  if (to == status.active) return SwitchPlan{false, "Region " + to + " is already active.\n"};
  const Region& region = status.regions.at(to);
  SwitchPlan plan;
  for (const RegionServer& server : region.servers) {
    if (auto obstacle = obstacle_to_voting(server); !obstacle.empty())
      plan.warnings.push_back(std::move(obstacle));
  }
  const std::size_t ready = region.servers.size() - plan.warnings.size();
  if (ready <= region.servers.size() / 2) {
    return fail(ErrorCode::Conflict,
                "switch refused: it needs a majority of the servers in region " + to + ", but " +
                    joined(plan.warnings, "; "));
  }
  if (std::ranges::all_of(region.servers, [](const RegionServer& server) {
        return server.is_witness || !obstacle_to_voting(server).empty();
      }))
    return fail(ErrorCode::Conflict, "switch refused: only witnesses are ready in region " + to);
  if (ready < 3)
    plan.warnings.emplace_back(
        "with fewer than three working voters, the cluster tolerates no failure");
  if (region.jobs_without_node.count > 0)
    plan.warnings.push_back(unplaced_text(region.jobs_without_node) + ", which will not run");
  plan.text =
      "Switch the active region from " + status.active + " to " + to + ".\n\n" +
      "New voters:    " + joined(region.servers, ", ", &RegionServer::name) + "\nNew standbys:  " +
      joined(status.regions.at(status.active).servers, ", ", &RegionServer::name) +
      "\nLag:           " + lag_text(region.lag.value_or(Duration(0))) +
      "\n\nRuns in progress finish where they are. For a moment, both regions have equally many\n"
      "voters. If the link is cut just then, scheduling stops until it is repaired.\n";
  return plan;
}

}  // namespace dkron::cluster
