// Switches between two regions, with reversals and faults while they are under way.
#include "simulation.h"

namespace dkron::sim {

void Simulation::keep_switching() {
  if (!is_troubled_) return;
  const auto soon = [this](Task task) {
    time_.after(any_duration(random_, milliseconds(1), seconds(2)), [this, task = std::move(task)] {
      if (is_troubled_) task();
    });
  };
  switch_region();
  if (random_.below(4) == 0) soon([this] { switch_region(); });
  if (random_.below(4) == 0) soon([this] { cut_sites(); });
  if (random_.below(4) == 0)
    soon([this] { crash_for_a_while(*seats_[random_.below(seats_.size())]); });
  time_.after(any_duration(random_, seconds(1), seconds(60)), [this] { keep_switching(); });
}

// Reverses a switch that is unfinished. Unlike the API, it does not check that the region is ready.
void Simulation::switch_region() {
  SimServer* leader = find_office();
  if (leader == nullptr) return;
  const store::Regions& regions = leader->regions();
  const std::string& from =
      regions.has_unfinished_switch() ? regions.unfinished_switch().to() : regions.active();
  store::Regions::Switch command;
  command.set_to(from == "east" ? "west" : "east");
  leader->control().submit(state::make_write(state::Kind::SwitchRegion, command),
                           [](const auto&) {});
}

void Simulation::cut_sites() {
  ++summary_.partitions;
  const Sites& sites = scenario_.sites;
  std::vector<std::string> machines = fleet_.names();
  machines.insert(machines.end(), sites.servers.begin(), sites.servers.end());
  for (const std::string& from : machines) {
    for (const std::string& to : machines) {
      if (sites.region_of(from) != sites.region_of(to)) network_.cut(from, to);
    }
  }
  time_.after(any_duration(random_, milliseconds(100), seconds(30)), [this] { network_.heal(); });
}

// Heartbeats never end, so the replicas are equal only between two of them.
void Simulation::wait_for_heartbeat() {
  const Duration deadline = time_.now() + seconds(2);
  const auto is_behind = [this](const auto& seat) {
    return seat->server->machine().applied_index() != witness_.last_index();
  };
  while (time_.now() < deadline && std::ranges::any_of(seats_, is_behind))
    time_.run_until(time_.now() + milliseconds(50));
}

}  // namespace dkron::sim
