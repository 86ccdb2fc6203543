// VersionGate: refuses requests that need a higher cluster version than the committed one.
//
// Every server has one, because an older leader would silently drop what it does not know from a
// forwarded request. Main loop's thread.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "core/state/features.h"
#include "domain/model/cluster_version.h"
#include "storage/raft/node.h"

namespace dkron::cluster {

class VersionGate {
 public:
  VersionGate(const raft::Node& raft, const PeerTable& peers,
              std::function<state::ClusterVersion()> committed)
      : raft_(raft), peers_(peers), committed_(std::move(committed)) {}

  state::ClusterVersion committed() const { return committed_(); }

  // The servers that must support a version before it is committed: the Raft members, and the live
  // servers that the leader is about to add.
  std::vector<model::NodeVersion> deciding_servers() const;

  // The highest version that all of them support; 0 while one of them is down.
  state::ClusterVersion supported_by_all() const;

  // Conflict names the servers to upgrade. Unavailable: the leader is about to raise the version.
  Result<void> check(const state::Requirement& requirement) const;

  model::ClusterVersions describe() const;

 private:
  const raft::Node& raft_;
  const PeerTable& peers_;
  const std::function<state::ClusterVersion()> committed_;
};

// VersionGate::check() for a result of describe(). Pure function.
Result<void> check_cluster_version(const state::Requirement& requirement,
                                   const model::ClusterVersions& versions);

}  // namespace dkron::cluster
