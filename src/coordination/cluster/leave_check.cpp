#include "coordination/cluster/leave_check.h"

#include <algorithm>
#include <functional>
#include <memory>

#include "coordination/cluster/voters.h"
#include "core/state/cluster/regions.h"

namespace dkron::cluster {

struct LeaveCheck::Round {
  std::size_t pending = 0;
  std::size_t responding = 0;
  std::unique_ptr<Timer> timer;
  std::function<void(std::size_t)> done;

  void finish() {
    timer.reset();
    if (const auto callback = std::exchange(done, nullptr)) callback(responding);
  }
};

void LeaveCheck::check(const std::string& leaving, Draining draining, rpc::OnDone done) {
  const auto round = std::make_shared<Round>();
  round->done = [this, leaving, done = std::move(done)](std::size_t count) {
    done(verdict(leaving, count));
  };
  const std::uint64_t cluster_id = services_.raft.identity().cluster_id;
  for (const raft::Server& server : services_.raft.status().configuration) {
    const std::string& name = server.node_name;
    if (!server.is_voter || name == leaving) continue;
    const Peer* peer = services_.peers.find(name);
    if (peer != nullptr && peer->is_draining && draining == Draining::Excluded) continue;
    if (name == services_.node_name) {
      ++round->responding;
      continue;
    }
    ++round->pending;
    services_.client.standing(
        services_.peers.rpc_address(name, server.address), {},
        [this, round, leaving, name, cluster_id](const Result<rpc::Standing>& response) {
          // A server that has lost its data responds too, but cannot vote.
          if (response && response->node_name == name && response->cluster_id == cluster_id)
            ++round->responding;
          if (--round->pending == 0 || verdict(leaving, round->responding)) round->finish();
        });
  }
  if (round->pending == 0) return round->finish();
  round->timer = services_.loop.make_timer();
  // The calls that are still pending keep the round alive.
  round->timer->start(kResponseTimeout, [weak = std::weak_ptr(round)] {
    if (const auto late = weak.lock()) late->finish();
  });
}

Result<void> LeaveCheck::verdict(const std::string& leaving, std::size_t responding) const {
  const raft::Status status = services_.raft.status();
  const bool is_voter =
      std::any_of(status.configuration.begin(), status.configuration.end(),
                  [&](const raft::Server& s) { return s.node_name == leaving && s.is_voter; });
  Voters others = count_voters(status, services_.peers, services_.node_name, leaving);
  others.alive = std::min(others.alive, responding);
  if (is_voter && others.total == 0 && state::has_standby(services_.peers.regions())) {
    return fail(ErrorCode::Conflict,
                "the standbys would be left without a voter. Run `dkron region switch` first");
  }
  if (!is_voter || others.total == 0 || others.have_majority()) return check_can_lead(others);
  return fail(ErrorCode::Conflict,
              "the cluster would lose quorum (without this server: " + describe(others) +
                  "). Start or remove the missing servers first");
}

bool LeaveCheck::has_successor() const {
  const std::string& name = services_.node_name;
  return count_voters(services_.raft.status(), services_.peers, name, name).alive > 0;
}

}  // namespace dkron::cluster
