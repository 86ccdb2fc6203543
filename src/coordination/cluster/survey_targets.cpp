#include "coordination/cluster/survey_targets.h"

namespace dkron::cluster {

recover::SurveyTargets survey_targets(const PeerTable& peers, const recover::EpochGuard& guard,
                                      const std::vector<raft::Server>& rejected_members) {
  const rpc::Standing own = guard.standing();
  recover::SurveyTargets targets;
  for (const auto& [name, peer] : peers.all()) {
    if (name == own.node_name || !peer.has_journal()) continue;
    if (peer.is_server)
      (peer.is_alive() ? targets.live_servers : targets.other_servers).push_back(peer.rpc_address);
    if (peer.is_alive()) targets.members.push_back(peer.rpc_address);
  }
  for (const raft::Server& server : own.servers) targets.other_servers.push_back(server.address);
  for (const store::FencedServer& server : guard.fenced_servers())
    targets.live_servers.push_back(server.address());
  for (const raft::Server& server : rejected_members)
    targets.other_servers.push_back(server.address);
  return targets;
}

}  // namespace dkron::cluster
