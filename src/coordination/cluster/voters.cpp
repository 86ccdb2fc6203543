#include "coordination/cluster/voters.h"

#include <algorithm>

namespace dkron::cluster {

Voters count_voters(const raft::Status& status, const PeerTable& peers, std::string_view own_name,
                    std::string_view without) {
  Voters voters;
  for (const raft::Server& server : status.configuration) {
    if (!server.is_voter || server.node_name == without) continue;
    ++voters.total;
    if (peers.is_witness(server.node_name)) ++voters.witnesses;
    const bool is_silent =
        std::find(status.silent.begin(), status.silent.end(), server.id) != status.silent.end();
    if (server.node_name == own_name || (peers.is_alive_server(server.node_name) && !is_silent)) {
      const auto follower =
          std::ranges::find(status.followers, server.id, &raft::Status::Follower::id);
      if (follower == status.followers.end() || !follower->is_stuck) ++voters.alive;
    } else {
      voters.missing.push_back(server);
    }
  }
  return voters;
}

Result<void> check_can_lead(const Voters& rest) {
  if (rest.total == 0 || rest.witnesses < rest.total) return {};
  return fail(ErrorCode::Conflict,
              "only witnesses would remain, and they cannot schedule. Add a server, or remove the "
              "witnesses first");
}

std::string describe(const Voters& voters) {
  return std::to_string(voters.alive) + " of " + std::to_string(voters.total) +
         (voters.total == 1 ? " voter" : " voters") + " reachable, " +
         std::to_string(voters.total / 2 + 1) + " required";
}

}  // namespace dkron::cluster
