#include "cluster.h"

#include "report.h"

namespace dkron::sim {

Cluster::Cluster(std::uint64_t seed, const std::function<Scenario(Random&)>& draw)
    : random_(seed),
      scenario_(draw(random_)),
      network_(time_, random_),
      node_clock_(time_),
      // A former leader's launches may come on top of a new one's.
      fleet_(time_, random_, node_clock_, faults_, network_, scenario_.nodes,
             scenario_.spare * scenario_.nodes * (scenario_.has_elections() ? 2 : 1),
             scenario_.sites.servers_are_nodes ? scenario_.sites.servers
                                               : std::vector<std::string>()) {
  if (scenario_.predicts_decisions) {
    witnesses_.emplace_back(time_, scenario_.sites);
  } else {
    witnesses_.emplace_back(time_, store::MemoryStore());
  }
  if (scenario_.sites.layout != Layout::OneSite) {
    network_.distance = [&sites = scenario_.sites](const auto& from, const auto& to) {
      return milliseconds(sites.site_of(from) == sites.site_of(to) ? 0 : 40);
    };
  }
  fleet_.find_headquarters = [this](const std::string& node) { return find_leader(node); };
  for (std::size_t i = 0; i < scenario_.servers; ++i) {
    Seat& seat = *seats_.emplace_back(
        std::make_unique<Seat>("server" + std::to_string(i + 1), time_, random_));
    seat.witness = &witnesses_.front();
    seat.disk.on_stored = [&seat](std::uint64_t index, const DiskEntry& entry) {
      seat.witness->on_stored(seat.name, index, entry);
    };
    if (scenario_.small_clock_steps)
      seat.clock.step(any_duration(random_, Duration(0), seconds(2)));
  }
}

void Cluster::end_servers() {
  for (auto& seat : seats_) seat->server.reset();
}

void Cluster::form() {
  for (const auto& seat : seats_) start_server(*seat);
  keep_group();
  while (!is_group_complete() || find_office() == nullptr) {
    time_.run_until(time_.now() + seconds(1));
    if (time_.now() > minutes(2)) fail_simulation("no cluster comes about");
  }
}

void Cluster::start_server(Seat& seat) {
  if (seat.server != nullptr) return;
  SimServer::Environment environment{time_,
                                     random_,
                                     seat.clock,
                                     faults_,
                                     seat.disk,
                                     network_,
                                     fleet_,
                                     *seat.store,
                                     *seat.witness,
                                     seat.name,
                                     ++lives_,
                                     &seat == seats_.front().get(),
                                     scenario_.spare,
                                     scenario_.snapshot_threshold_entries,
                                     scenario_.trailing_entries,
                                     [this](const std::string& name) -> SimRaft* {
                                       SimServer* server = find_server(name);
                                       return server != nullptr ? &server->raft() : nullptr;
                                     },
                                     scenario_.sites,
                                     scenario_.version};
  seat.server = std::make_unique<SimServer>(std::move(environment));
}

void Cluster::crash_server(Seat& seat) {
  if (seat.server == nullptr) return;
  ++summary_.crashes;
  summary_.installed_snapshots += seat.server->restored_snapshots();
  // What libraft does when it is closed comes too late for the disk.
  seat.disk.crash();
  seat.server.reset();
  seat.store->crash();
}

// Of those who take themselves for the leader, the one of the newest term; of those that `node`
// reaches, when one is named.
SimServer* Cluster::find_leader(const std::string& node) const {
  SimServer* leader = nullptr;
  std::uint64_t term = 0;
  for (const auto& seat : seats_) {
    if (seat->server == nullptr || !seat->server->takes_results()) continue;
    if (!node.empty() && !network_.is_open(node, seat->name)) continue;
    const std::uint64_t own = seat->server->raft().status().term;
    if (own <= term) continue;
    leader = seat->server.get();
    term = own;
  }
  return leader;
}

SimServer* Cluster::find_office() const {
  SimServer* leader = find_leader();
  return leader != nullptr && leader->holds_office() ? leader : nullptr;
}

SimServer* Cluster::find_server(const std::string& name) const {
  for (const auto& seat : seats_) {
    if (seat->name == name) return seat->server.get();
  }
  return nullptr;
}

}  // namespace dkron::sim
