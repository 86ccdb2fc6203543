#include "coordination/cluster/health/assessment.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "coordination/cluster/health/checks.h"
#include "coordination/cluster/sites/site_tolerance.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"

namespace dkron::cluster {
namespace {

// A server has at most one of the findings "down", "unreachable" and "stuck", in that order.
ServerHealth assess_server(const model::RaftServer& peer, Findings* findings) {
  ServerHealth server{peer.id, peer.member_status, peer.is_voter, peer.lag_entries};
  if (peer.is_leader) server.lag_entries = 0;
  if (server.status.empty()) server.status = "unknown";
  const auto drop = [&](KnownCode code) {
    std::erase_if(*findings, [&](const Finding& f) { return f.is(code) && f.node == peer.id; });
  };
  if (peer.is_voter && peer.silent_for > kServerSilenceLimit)
    findings->push_back(silent_server(peer.id));
  // Raft refuses such a server, even while gossip still shows it as alive.
  const bool is_outdated = has_finding(*findings, "node_outdated", peer.id);
  if (is_outdated && server.status == "alive") server.status = "unreachable";
  if (server.status != "alive") {
    drop("node_unreachable");
    drop("voter_stuck");
    if (peer.is_voter) {
      findings->push_back(make_finding(
          "voter_down", peer.id,
          "voter " + peer.id + " is down (" + (is_outdated ? "too old" : server.status) + ")",
          is_outdated ? KnownCode("node_outdated").kind.next_step : ""));
    }
  } else if (has_finding(*findings, "node_unreachable", peer.id)) {
    drop("voter_stuck");
    server.status = "unreachable";
  } else if (has_finding(*findings, "voter_stuck", peer.id)) {
    server.status = "stuck";
  }
  return server;
}

Finding fenced_server(const std::string& name) {
  return make_finding(
      "server_fenced", name, "server " + name + " is fenced: it has data from before a recovery",
      "See `dkron recover diff --server " + name + "`, then run `dkron recover rejoin " + name +
          "`, or `dkron recover forget " + name + "` if it is permanently gone");
}

Findings cluster_advice(const ClusterFacts& facts, std::size_t voters,
                        const std::set<std::string>& versions) {
  Findings found;
  const auto add = [&found](KnownCode code, std::string cause) {
    found.push_back(make_finding(code, "", std::move(cause)));
  };
  if (facts.scheduler_pause)
    add("scheduler_paused", "the scheduler has been paused " + *facts.scheduler_pause);
  if (facts.is_read_only) add("read_only", "the cluster is read-only, so jobs cannot be changed");
  if (!facts.drained_nodes.empty())
    add("nodes_drained", "drained nodes get no new runs: " + joined(facts.drained_nodes));
  if (voters > 0 && voters % 2 == 0) {
    add("even_voters", "the cluster has " + std::to_string(voters) +
                           " voters, but tolerates only as many failures as a cluster of " +
                           std::to_string(voters - 1));
  }
  if (versions.size() > 1)
    add("mixed_versions", "the servers run different versions: " + joined(versions));
  if (!facts.dkron4_servers.empty())
    add("dkron4_servers",
        "Dkron 4 servers are in the gossip pool: " + joined(facts.dkron4_servers));
  for (const std::string& name : facts.failed_agents)
    found.push_back(make_finding("agent_failed", name, "agent " + name + " has failed"));
  return found;
}

}  // namespace

std::size_t failure_tolerance(std::size_t voters, std::size_t reachable_voters) {
  const std::size_t quorum = voters / 2 + 1;
  return reachable_voters > quorum ? reachable_voters - quorum : 0;
}

bool has_finding(const Findings& findings, KnownCode code, const std::string& node) {
  return std::ranges::any_of(findings,
                             [&](const Finding& f) { return f.is(code) && f.node == node; });
}

Findings condense(Findings findings) {
  // A node can have several insecure settings, and several servers can report the same one.
  const auto identity = [](const Finding& f) {
    return std::tuple<Severity, std::string_view, bool, std::string_view>(
        f.severity, f.code, f.node.empty(), f.is("insecure_setting") ? f.cause : f.node);
  };
  std::ranges::stable_sort(findings, {}, identity);
  findings.erase(std::ranges::unique(findings, {}, identity).begin(), findings.end());
  Findings kept;
  std::map<std::string, std::size_t> counts;
  for (Finding& finding : findings) {
    // A cause can quote a node's name, or a caller that an earlier release has stored.
    finding.cause = escape_control_characters(finding.cause);
    const std::size_t count = ++counts[finding.code];
    if (count <= kFindingsPerCode + 1) {
      kept.push_back(std::move(finding));
    } else {
      kept.back().node.clear();
      kept.back().cause =
          "at least " + std::to_string(count - kFindingsPerCode) + " more findings have this code";
    }
  }
  return kept;
}

ClusterHealth assess_cluster(const ClusterFacts& facts) {
  ClusterHealth health;
  health.status = ClusterHealth::Status::NoLeader;
  // What a fenced server knows about the others is out of date.
  if (facts.no_leader && facts.no_leader->is("server_fenced")) {
    health.servers = {{facts.no_leader->node, "fenced"}};
    health.findings = {*facts.no_leader};
    add_findings(&health.findings, facts.reported);
    return health;
  }
  Findings findings = facts.reported;
  std::optional<Finding> no_leader = facts.no_leader;
  std::size_t voters = 0;
  std::size_t working = 0;
  std::size_t successors = 0;
  std::set<std::string> versions;
  for (const model::RaftServer& peer : facts.peers.servers) {
    ServerHealth server = assess_server(peer, &findings);
    if (facts.server_versions.contains(peer.id)) server.version = facts.server_versions.at(peer.id);
    const bool is_up = server.status == "alive";
    if (facts.server_placements.contains(peer.id))
      server.placement = facts.server_placements.at(peer.id);
    if (peer.is_leader && server.placement.is_witness) {
      no_leader = leading_witness(server.name);
    } else if (peer.is_leader) {
      health.leader = server.name;
    }
    if (is_up && !server.version.empty()) versions.insert(server.version);
    if (server.is_voter) ++voters;
    if (server.is_voter && is_up) ++working;
    if (server.is_voter && is_up && !peer.is_leader && !server.placement.is_witness) ++successors;
    health.servers.push_back(std::move(server));
  }
  for (const std::string& name : facts.fenced_servers) {
    health.servers.push_back({name, "fenced"});
    findings.push_back(fenced_server(name));
  }
  add_findings(&findings, cluster_advice(facts, voters, versions));
  add_findings(&findings, check_site_layout(health.servers));
  std::erase_if(findings, [&health](const Finding& f) {
    return f.is("cannot_commit") && f.node != health.leader;
  });
  if (health.leader.empty()) {
    const std::string& why = facts.peers.why_no_leader;
    findings.push_back(
        no_leader.value_or(make_finding("no_leader", "", why.empty() ? "no leader" : why)));
  }
  health.findings = condense(std::move(findings));
  health.sites = assess_sites(health.servers);
  if (std::ranges::contains(health.findings, Severity::Critical, &Finding::severity)) {
    for (SiteHealth& site : health.sites) site.can_be_lost = false;
  }
  if (health.leader.empty()) return health;

  const Severity worst =
      health.findings.empty() ? Severity::Warning : health.findings.front().severity;
  health.status =
      worst == Severity::Warning ? ClusterHealth::Status::Healthy : ClusterHealth::Status::Degraded;
  if (worst != Severity::Critical)
    health.failure_tolerance = std::min(failure_tolerance(voters, working), successors);
  return health;
}

}  // namespace dkron::cluster
