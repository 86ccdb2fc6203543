#include "coordination/cluster/version_gate.h"

#include <algorithm>
#include <string>

#include "domain/model/unicode.h"
#include "lib/base/error_detail.h"

namespace dkron::cluster {
namespace {

model::NodeVersion node_version(const Peer& peer) {
  return {peer.name, peer.is_server, peer.is_alive(), peer.max_version,
          model::to_valid_utf8(tag_of(peer.tags, "version"))};
}

bool lists_node(const std::vector<model::NodeVersion>& nodes, const std::string& name) {
  return std::any_of(nodes.begin(), nodes.end(),
                     [&name](const model::NodeVersion& node) { return node.name == name; });
}

void append_name(std::string* list, const std::string& name) {
  *list += (list->empty() ? "" : ", ") + name;
}

}  // namespace

std::vector<model::NodeVersion> VersionGate::deciding_servers() const {
  std::vector<model::NodeVersion> servers;
  for (const raft::Server& member : raft_.status().configuration) {
    const Peer* peer = peers_.find(member.node_name);
    servers.push_back(peer != nullptr ? node_version(*peer)
                                      : model::NodeVersion{member.node_name, true});
  }
  for (const Peer* peer : peers_.alive_servers()) {
    const bool may_join = peer->has_journal() && peer->max_version >= committed();
    if (may_join && !lists_node(servers, peer->name)) servers.push_back(node_version(*peer));
  }
  return servers;
}

state::ClusterVersion VersionGate::supported_by_all() const {
  state::ClusterVersion lowest = state::kMaxClusterVersion;
  for (const model::NodeVersion& server : deciding_servers())
    lowest = std::min(lowest, server.is_alive ? server.max_cluster_version : 0);
  return lowest;
}

Result<void> VersionGate::check(const state::Requirement& requirement) const {
  if (requirement.is_met_at(committed())) return {};
  return check_cluster_version(requirement,
                               {.committed = committed(), .nodes = deciding_servers()});
}

Result<void> check_cluster_version(const state::Requirement& requirement,
                                   const model::ClusterVersions& versions) {
  if (requirement.is_met_at(versions.committed)) return {};
  std::string too_old;
  std::string unreachable;
  for (const model::NodeVersion& server : versions.nodes) {
    if (!server.is_server) continue;
    if (server.max_cluster_version != 0 && server.max_cluster_version < requirement.version) {
      append_name(&too_old, server.name);
    } else if (!server.is_alive) {
      append_name(&unreachable, server.name);
    }
  }
  std::string text = requirement.feature + " requires cluster version " +
                     std::to_string(requirement.version) + ", but the cluster is at version " +
                     std::to_string(versions.committed) + ".";
  if (too_old.empty() && unreachable.empty()) {
    return fail(ErrorCode::Unavailable, text + " The leader is about to raise it; try again.",
                ErrorDetail::ClusterVersionTooLow);
  }
  if (!too_old.empty())
    text += " Upgrade these servers, or raise their max-cluster-version: " + too_old + ".";
  if (!unreachable.empty()) text += " Start or remove these servers: " + unreachable + ".";
  return fail(ErrorCode::Conflict, text, ErrorDetail::ClusterVersionTooLow);
}

model::ClusterVersions VersionGate::describe() const {
  const std::vector<model::NodeVersion> servers = deciding_servers();
  model::ClusterVersions versions{committed(), state::kMaxClusterVersion, servers};
  for (const auto& [name, peer] : peers_.all()) {
    if (peer.is_alive() && !lists_node(servers, name)) versions.nodes.push_back(node_version(peer));
  }
  return versions;
}

}  // namespace dkron::cluster
