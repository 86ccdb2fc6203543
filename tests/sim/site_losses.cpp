// Three sites with a witness server, and the promises of docs/operations/sites.md.
#include "report.h"
#include "simulation.h"

namespace dkron::sim {

// These follow the random troubles, because their deadlines hold only if nothing else is wrong.
void Simulation::lose_sites() {
  for (int round = 0; round < 8; ++round) {
    lose_site();
    time_.run_until(time_.now() + seconds(5));
    SimServer* leader = find_office();
    if (leader == nullptr) fail_simulation("nobody schedules 5 s after the loss of a site");
    check_contacts(*leader);
    network_.heal();
    for (const auto& seat : seats_) start_server(*seat);
    time_.run_until(time_.now() + any_duration(random_, seconds(10), seconds(25)));
  }
  check_preferred_leader();
}

void Simulation::lose_site() {
  const Sites& sites = scenario_.sites;
  const auto any_site = [&] { return sites.site_of(seats_[random_.below(seats_.size())]->name); };
  const std::string lost = any_site();
  const std::string spared = any_site();  // Unless it is the lost one, it keeps its link.
  enum Fault : std::uint8_t { Crash, Mute, Deaf, Isolated };
  const auto fault = static_cast<Fault>(random_.below(4));
  if (fault != Crash) ++summary_.partitions;
  for (const auto& seat : seats_) {
    if (sites.site_of(seat->name) != lost) continue;
    if (fault == Crash) crash_server(*seat);
    for (const std::string& other : sites.servers) {
      if (sites.site_of(other) == lost || sites.site_of(other) == spared) continue;
      if (fault != Deaf) network_.cut(seat->name, other);
      if (fault != Mute) network_.cut(other, seat->name);
    }
  }
}

// The leader chooses its successor, and the sites for runs, by whom it has heard from.
void Simulation::check_contacts(SimServer& leader) const {
  for (const raft::Status::Follower& follower : leader.raft().status().followers) {
    const std::string& name =
        *std::ranges::find(scenario_.sites.servers, follower.id, raft::server_id);
    if (!network_.is_open(leader.name(), name) &&
        leader.clock().steady() - follower.heard_at < milliseconds(500))
      fail_simulation("the leader counts on " + name + ", which it cannot reach");
  }
}

void Simulation::check_preferred_leader() {
  const auto preferred_term = [this]() -> std::uint64_t {
    SimServer* leader = find_office();
    const bool is_preferred = leader != nullptr && scenario_.sites.priority_of(leader->name()) > 0;
    return is_preferred ? leader->raft().status().term : 0;
  };
  const Duration deadline = time_.now() + seconds(330);
  while (preferred_term() == 0) {
    if (time_.now() > deadline) fail_simulation("the leader does not return to the preferred site");
    time_.run_until(time_.now() + seconds(1));
  }
  const std::uint64_t term = preferred_term();
  time_.run_until(time_.now() + minutes(2));
  if (preferred_term() != term) fail_simulation("the leadership moves although nothing has failed");
}

}  // namespace dkron::sim
