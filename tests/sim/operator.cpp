// The operator of a simulated cluster: brings the group of servers to what is wanted.
#include <algorithm>

#include "cluster.h"

namespace dkron::sim {
namespace {

const raft::Server* find_place(const raft::Status& status, const std::string& name) {
  const auto found = std::find_if(status.configuration.begin(), status.configuration.end(),
                                  [&](const raft::Server& s) { return s.node_name == name; });
  return found == status.configuration.end() ? nullptr : &*found;
}

}  // namespace

void Cluster::keep_group() {
  time_.after(seconds(1), [this] { keep_group(); });
  SimServer* leader = find_leader();
  if (leader == nullptr) return;
  for (const auto& seat : seats_) change_group(*leader, *seat);
}

void Cluster::change_group(SimServer& leader, Seat& seat) {
  if (seat.ordered_by == leader.life()) return;  // It is not done yet.
  if (seat.witness != &leader.witness()) return;  // Its data is from another recovery epoch.
  if (scenario_.sites.servers_are_nodes && !leader.peers().is_alive(seat.name)) return;
  const raft::Status status = leader.raft().status();
  const raft::Server* place = find_place(status, seat.name);
  // As in GroupKeeper, a server of another region waits until RegionKeeper has listed it.
  const bool is_standby = state::is_standby(leader.regions(), seat.name);
  if (leader.peers().is_standby(seat.name) && !is_standby) return;
  const bool is_right =
      seat.is_wanted ? place != nullptr && (place->is_voter || is_standby) : place == nullptr;
  if (is_right) return;
  seat.ordered_by = leader.life();
  const auto done = [this, &seat, life = leader.life()](const Result<void>& result) {
    if (result) ++summary_.group_changes;
    if (seat.ordered_by == life) seat.ordered_by = 0;
  };
  if (!seat.is_wanted) {
    leader.raft().remove_server(place->id, done);
  } else if (place == nullptr) {
    leader.raft().add_server(seat.name, SimRaft::address_of(seat.name), done);
  } else {
    leader.raft().promote(seat.name, done);
  }
}

bool Cluster::is_group_complete() const {
  SimServer* leader = find_leader();
  if (leader == nullptr) return false;
  const raft::Status status = leader->raft().status();
  return std::all_of(seats_.begin(), seats_.end(), [&](const auto& seat) {
    const raft::Server* place = find_place(status, seat->name);
    return place != nullptr && place->is_voter != state::is_standby(leader->regions(), seat->name);
  });
}

}  // namespace dkron::sim
