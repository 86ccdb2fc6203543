// What goes wrong in a simulation.
#include "report.h"
#include "simulation.h"

namespace dkron::sim {

void Simulation::make_trouble() {
  if (!is_troubled_) return;
  Seat& seat = *seats_[random_.below(seats_.size())];
  trouble_servers(seat);
  trouble_group(seat);
  trouble_network(seat);
  trouble_disk(seat);
  trouble_clocks(seat);
  trouble_nodes(random_.below(fleet_.size()));
  if (scenario_.failing_proposals) {
    faults_.unavailable_permille = random_.below(3) == 0 ? random_.below(500) : 0;
    faults_.overloaded_permille = random_.below(3) == 0 ? random_.below(500) : 0;
  }
  if (scenario_.busy_workers) {
    faults_.busy_permille = random_.below(3) == 0 ? random_.below(900) : 0;
    faults_.work_latency = random_.below(2) == 0 ? seconds(3) : milliseconds(2);
  }
  time_.after(any_duration(random_, milliseconds(100), seconds(10)), [this] { make_trouble(); });
}

// ---- Servers

void Simulation::trouble_servers(Seat& seat) {
  if (scenario_.crashes && random_.below(4) == 0) {
    if (random_.below(8) == 0) {
      for (const auto& other : seats_) crash_for_a_while(*other);
    } else if (random_.below(4) == 0) {
      stop_for_a_while(seat);
    } else {
      crash_for_a_while(seat);
    }
  }
  SimServer* server = seat.server.get();
  if (server == nullptr) return;
  if (scenario_.stalls && random_.below(6) == 0) {
    const std::uint64_t which = random_.below(3);
    server->stall(which != 1, which != 0, any_duration(random_, milliseconds(10), seconds(20)));
  }
  if (random_.below(8) == 0) server->raft().snapshot([](const Result<void>&) {});
  // Not while it has applied more than is on its own disk, see docs/internals/testing.md.
  const bool is_stored = server->machine().applied_index() <= seat.disk.last_index();
  if (is_stored && random_.below(4) == 0) {
    if (auto flushed = seat.store->flush(); !flushed) fail_simulation("flush failed");
  }
  witness_.on_state(seat.name, server->machine().applied_index(), *seat.store);
}

void Simulation::crash_for_a_while(Seat& seat) {
  crash_server(seat);
  const Duration down =
      any_duration(random_, milliseconds(100), random_.below(2) == 0 ? seconds(5) : minutes(4));
  time_.after(is_troubled_ ? down : seconds(1), [this, &seat] { start_server(seat); });
}

void Simulation::stop_for_a_while(Seat& seat) {
  if (seat.server == nullptr) return;
  seat.server->raft().close();
  time_.after(seconds(6), [this, &seat, life = seat.server->life()] {
    if (seat.server == nullptr || seat.server->life() != life) return;
    if (seat.server->raft().is_closed()) seat.disk.settle();
    crash_for_a_while(seat);
  });
}

// ---- The group

void Simulation::trouble_group(Seat& seat) {
  if (scenario_.transfers && random_.below(4) == 0) {
    if (SimServer* leader = find_leader()) {
      leader->raft().transfer_leadership({random_.below(2) == 0 ? "" : seat.name, {}},
                                         [](const Result<void>&) {});
    }
  }
  if (!scenario_.group_changes || random_.below(6) != 0) return;
  std::size_t wanted = 0;
  for (const auto& other : seats_) wanted += other->is_wanted ? 1 : 0;
  if (wanted < 2 || !seat.is_wanted) return;
  seat.is_wanted = false;
  time_.after(any_duration(random_, seconds(2), seconds(60)), [&seat] { seat.is_wanted = true; });
}

// ---- The network

void Simulation::trouble_network(Seat& seat) {
  if (scenario_.partitions && random_.below(5) == 0) partition(seat);
  if (!scenario_.bad_weather) return;
  Weather weather;
  if (random_.below(3) == 0) weather.delay = any_duration(random_, milliseconds(2), seconds(1));
  if (random_.below(3) == 0) weather.lost_permille = random_.below(300);
  if (random_.below(3) == 0) weather.twice_permille = random_.below(300);
  weather.keeps_order = random_.below(4) != 0;
  network_.set_weather(weather);
}

void Simulation::partition(Seat& seat) {
  ++summary_.partitions;
  SimServer* leader = find_leader();
  const std::string lonely =
      leader != nullptr && random_.below(2) == 0 ? leader->name() : seat.name;
  const std::uint64_t kind = random_.below(5);
  const auto nodes = fleet_.names();
  for (const auto& other : seats_) {
    if (other->name == lonely) continue;
    switch (kind) {
      case 0: network_.cut(lonely, other->name); break;
      case 1: network_.cut(other->name, lonely); break;
      case 2:  // Any two parts.
        if (random_.below(2) == 0) network_.cut_both(lonely, other->name);
        break;
      case 3: network_.cut_both(lonely, other->name); break;
      default: break;
    }
  }
  if (kind >= 3 || random_.below(3) == 0) {
    network_.cut_both(nodes[random_.below(nodes.size())], lonely);
  }
  const Duration most = random_.below(2) == 0 ? seconds(5) : seconds(60);
  time_.after(any_duration(random_, milliseconds(100), most), [this] { network_.heal(); });
}

// ---- Disks

void Simulation::trouble_disk(Seat& seat) {
  if (scenario_.slow_disks && random_.below(3) == 0) {
    seat.disk.set_latency(random_.below(2) == 0
                              ? milliseconds(3)
                              : any_duration(random_, milliseconds(20), seconds(1)));
  }
  if (!scenario_.full_disks || random_.below(8) != 0) return;
  seat.disk.set_full(true, random_.below(2) == 0);
  time_.after(any_duration(random_, milliseconds(100), seconds(40)),
              [&seat] { seat.disk.set_full(false, false); });
}

// ---- Clocks and nodes

void Simulation::trouble_clocks(Seat& seat) {
  if (scenario_.small_clock_steps && random_.below(8) == 0) {
    seat.clock.step(any_duration(random_, Duration(0), seconds(180)) - seconds(90));
    ++summary_.clock_steps;
  }
  if (scenario_.large_clock_steps && random_.below(40) == 0) {
    step_clocks(any_duration(random_, Duration(0), hours(24 * 6)) - hours(24 * 3));
  }
}

void Simulation::step_clocks(Duration by) {
  ++summary_.clock_steps;
  for (auto& seat : seats_) seat->clock.step(by);
  node_clock_.step(by);
}

void Simulation::trouble_nodes(std::size_t node) {
  if (scenario_.node_crashes) faults_.suspicion_permille = random_.below(2) * 400;
  if (scenario_.slow_nodes) {
    const auto any = [this](Duration usual) {
      return random_.below(3) == 0 ? any_duration(random_, milliseconds(100), seconds(4)) : usual;
    };
    const Duration pace = any(SimMachine::kUsualPace);
    fleet_.machine(node).set_speed(pace, any(SimMachine::kUsualLatency));
  }
  if (scenario_.absent_nodes && fleet_.is_up(node) && random_.below(20) == 0) {
    fleet_.crash(node, Fleet::Loss::Program);
    time_.after(any_duration(random_, seconds(10), seconds(100)), [this, node] {
      if (!fleet_.is_up(node)) fleet_.start(node);
    });
  }
  if (!scenario_.node_crashes) return;
  const std::uint64_t when = random_.below(6);
  if (when == 0) crash_node(node);
  if (when >= 4) fleet_.machine(node).at_a_step([this, node] { crash_node(node); });
}

void Simulation::crash_node(std::size_t node) {
  if (!is_troubled_ || !fleet_.is_up(node)) return;
  using Loss = Fleet::Loss;
  const std::uint64_t kind = random_.below(10);
  fleet_.crash(node, kind < 5 ? Loss::Program : kind < 9 ? Loss::Power : Loss::Disk);
  const Duration longest = seconds(random_.below(2) == 0 ? 1 : 40);
  time_.after(any_duration(random_, milliseconds(50), longest), [this, node] {
    if (!fleet_.is_up(node)) fleet_.start(node);
  });
  // Once more, while it takes up what it finds.
  if (random_.below(4) == 0) fleet_.machine(node).at_a_step([this, node] { crash_node(node); });
}

void Simulation::end_troubles() {
  is_troubled_ = false;
  faults_ = Faults{};
  network_.heal();
  network_.set_weather(Weather{});
  fleet_.start_all();
  for (std::size_t i = 0; i < fleet_.size(); ++i)
    fleet_.machine(i).set_speed(SimMachine::kUsualPace, SimMachine::kUsualLatency);
  for (const auto& seat : seats_) {
    seat->disk.set_latency(milliseconds(3));
    seat->disk.set_full(false, false);
    seat->is_wanted = true;
    if (seat->server != nullptr && seat->server->raft().is_closed()) crash_server(*seat);
    start_server(*seat);
  }
}

}  // namespace dkron::sim
