#include "roles/api/cluster/cluster_health.h"

#include <set>
#include <utility>

#include "lib/base/text/lists.h"

namespace dkron::api {
namespace {

constexpr int kAliveMemberStatus = 1;

ServerHealth assess_server(const model::RaftServer& peer, const model::ClusterVersions& versions) {
  ServerHealth server{peer.id, peer.member_status, peer.is_voter, peer.lag_entries};
  if (server.status.empty()) server.status = "unknown";
  if (server.status == "alive" && peer.silent_for && *peer.silent_for > kServerSilenceLimit)
    server.status = "unreachable";
  if (peer.is_leader) server.lag_entries = 0;
  for (const model::NodeVersion& node : versions.nodes) {
    if (node.name == server.name) server.version = node.version;
  }
  return server;
}

std::set<std::string> live_dkron4_servers(const std::vector<model::Member>& members) {
  std::set<std::string> names;
  for (const model::Member& member : members) {
    const auto server = member.tags.find("server");
    if (member.status == kAliveMemberStatus && server != member.tags.end() &&
        server->second == "true" && !member.tags.contains("run_journal"))
      names.insert(member.name);
  }
  return names;
}

std::string fenced_server_issue(const std::string& name) {
  return "server " + name +
         " is fenced: it has data from before a recovery. See `dkron recover diff --server " +
         name + "`, then run `dkron recover rejoin " + name + "`, or `dkron recover forget " +
         name + "` if it is permanently gone";
}

}  // namespace

std::size_t failure_tolerance(std::size_t voters, std::size_t reachable_voters) {
  const std::size_t quorum = voters / 2 + 1;
  return reachable_voters > quorum ? reachable_voters - quorum : 0;
}

ClusterHealth assess_cluster(const ClusterFacts& facts) {
  ClusterHealth health;
  // What a fenced server knows about the others is out of date.
  if (facts.is_fenced) {
    health.status = ClusterHealth::Status::NoLeader;
    health.servers = {{facts.peers.answered_by, "fenced"}};
    health.issues = {facts.peers.why_no_leader};
    return health;
  }
  std::size_t voters = 0;
  std::size_t reachable = 0;
  std::set<std::string> versions;
  for (const model::RaftServer& peer : facts.peers.servers) {
    ServerHealth server = assess_server(peer, facts.versions);
    const bool is_up = server.status == "alive";
    if (peer.is_leader) health.leader = server.name;
    if (is_up && !server.version.empty()) versions.insert(server.version);
    if (server.is_voter) {
      ++voters;
      if (is_up) {
        ++reachable;
      } else {
        health.issues.push_back("voter " + server.name + " is down (" + server.status + ")");
      }
    }
    health.servers.push_back(std::move(server));
  }
  for (const std::string& name : facts.fenced_servers) {
    health.servers.push_back({name, "fenced"});
    health.issues.push_back(fenced_server_issue(name));
  }
  if (facts.are_snapshots_failing)
    health.issues.emplace_back("automatic snapshots are failing; see the leader's log");

  if (health.leader.empty()) {
    health.status = ClusterHealth::Status::NoLeader;
    const std::string& why = facts.peers.why_no_leader;
    health.issues.insert(health.issues.begin(), why.empty() ? "no leader" : why);
  } else {
    health.failure_tolerance = failure_tolerance(voters, reachable);
    if (!health.issues.empty()) health.status = ClusterHealth::Status::Degraded;
  }

  if (facts.scheduler_pause) {
    health.warnings.push_back("the scheduler has been paused " + *facts.scheduler_pause +
                              "; no scheduled runs start until `dkron scheduler resume`");
  }
  if (!facts.drained_nodes.empty()) {
    health.warnings.push_back("drained nodes get no new runs until `dkron node undrain`: " +
                              joined(facts.drained_nodes));
  }
  if (voters > 0 && voters % 2 == 0) {
    health.warnings.push_back("the cluster has " + std::to_string(voters) +
                              " voters, which tolerate no more failures than " +
                              std::to_string(voters - 1) + "; use an odd number");
  }
  if (facts.are_snapshots_only_local) {
    health.warnings.emplace_back(
        "the only snapshots are inside the data directory, and would be lost with it; set "
        "snapshot-dir to s3://BUCKET/PREFIX or to another disk");
  }
  if (versions.size() > 1)
    health.warnings.push_back("the servers run different versions: " + joined(versions));
  if (const auto old = live_dkron4_servers(facts.members); !old.empty())
    health.warnings.push_back("Dkron 4 servers are in the gossip pool: " + joined(old));
  return health;
}

}  // namespace dkron::api
