#include "coordination/cluster/bootstrap_relay.h"

#include <algorithm>

#include "lib/base/log.h"

namespace dkron::cluster {

std::set<std::string> unsettled_voters(const raft::Identity& identity) {
  std::set<std::string> names;
  for (const raft::InitialVoter& voter : identity.initial_voters) {
    if (voter.directory_id != 0) names.insert(voter.node_name);
  }
  return names;
}

BootstrapRelay::BootstrapRelay(Services services)
    : services_(services), timer_(services_.loop.make_timer()) {}

void BootstrapRelay::check() {
  const raft::Identity identity = services_.raft.identity();
  if (identity.initial_voters.empty()) return;
  timer_->start(kRetryInterval, [this] { check(); });
  const raft::Status status = services_.raft.status();
  if (status.configuration.empty()) return;  // The first log is not on disk yet.
  for (const raft::InitialVoter& voter : identity.initial_voters) {
    const std::string& name = voter.node_name;
    if (voter.directory_id == 0 || name == identity.node_name || busy_.contains(name)) continue;
    const Peer* peer = services_.peers.find(name);
    const bool is_removed =
        !std::ranges::contains(status.configuration, name, &raft::Server::node_name);
    const bool has_it = peer != nullptr && peer->cluster_id == std::to_string(identity.cluster_id);
    if (is_removed || has_it) {
      settle(name);
    } else if (peer == nullptr || peer->is_alive()) {
      relay(identity, voter);
    }
  }
}

// Without a leader, nothing can replace a voter that refuses, so the relay keeps trying.
void BootstrapRelay::relay(const raft::Identity& identity, const raft::InitialVoter& voter) {
  busy_.insert(voter.node_name);
  services_.client.adopt(
      services_.peers.rpc_address(voter.node_name, voter.address),
      {identity.cluster_id, 0, identity.node_name, identity.initial_voters},
      [this, name = voter.node_name](const Result<void>& stored) {
        busy_.erase(name);
        if (stored) return settle(name);
        log::debug("agent: Could not pass on the initial Raft configuration",
                   {{"target_node", name}, {"error", stored.error()}});
        if (stored.error().code == ErrorCode::Conflict && services_.raft.status().has_leader)
          settle(name);
      });
}

// The next check repeats a write that has failed.
void BootstrapRelay::settle(const std::string& name) {
  busy_.insert(name);
  services_.raft.settle_initial_voter(name,
                                      [this, name](const Result<void>&) { busy_.erase(name); });
}

}  // namespace dkron::cluster
