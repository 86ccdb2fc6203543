#include "world/stage.h"

#include <algorithm>
#include <utility>

#include "core/state/runs/node_reports.h"
#include "core/state/runs/open_run.h"
#include "core/state/views.h"
#include "roles/node/run_check.h"
#include "world/daemon.h"

namespace dkron::sim::world {

Stage::Stage(std::uint64_t seed, const Scenario& scenario, History& history, Workload& workload)
    : Cluster(seed, [&scenario](Random&) { return scenario; }), history_(history) {
  constexpr Duration kTimeToSetUp = seconds(40);
  const Duration step = history.begin - kTimeToSetUp - now();
  node_clock_.step(step);
  for (const auto& one : seats_) one->clock.step(step);
  for (std::size_t i = 0; i < fleet_.size(); ++i) fleet_.machine(i).workload = &workload;
  fleet_.on_process = [](const std::string&, const RunKey&, std::uint64_t) {};
  // As the hello of a Raft connection does.
  network_.admits = [this](const std::string& from, const std::string& to) {
    return seat(from).witness == seat(to).witness;
  };
  network_.is_barred = [this](const std::string& from, const std::string& to) {
    return std::ranges::any_of(islands_, [&](const auto& island) {
      return island.second.contains(from) != island.second.contains(to);
    });
  };
}

void Stage::open() {
  for (const auto& one : seats_) {
    start_server(*one);
    extend(*one);
  }
  form();
  check_runs_of_nodes();
}

void Stage::extend(Seat& one) {
  one.server->extend(std::make_unique<Daemon>(*this, *one.server, history_));
}

// ---- Time

void Stage::after(Duration delay, Task task) {
  ++tasks_;
  time_.after(delay, [this, task = std::move(task)] {
    task();
    --tasks_;
  });
}

void Stage::later(Duration delay, Task task) {
  ++tasks_;
  time_.after(delay, [this, task = std::move(task)] { due_.push_back(task); });
}

void Stage::pass(Duration length) {
  constexpr Duration kSlice = milliseconds(50);
  for (const Duration end = time_.now() + length; time_.now() < end;) {
    time_.run_until(std::min(end, time_.now() + kSlice));
    for (const Task& task : std::exchange(due_, {})) {
      task();
      --tasks_;
    }
  }
}

// ---- Machines

Stage::Machines Stage::agents() const {
  Machines names = machines();
  names.resize(scenario_.nodes);
  return names;
}

Stage::Seat& Stage::seat(const std::string& server) const {
  return **std::ranges::find(seats_, server, &Seat::name);
}

std::size_t Stage::add_fault(Fault::Kind kind, const std::string& machine) {
  history_.faults.push_back({kind, machine, now()});
  return history_.faults.size() - 1;
}

void Stage::stop(const std::string& machine, Loss loss) {
  if (lost_.contains(machine)) return;
  stops_.emplace(
      machine,
      add_fault(loss == Loss::Program ? Fault::Kind::Stopped : Fault::Kind::PowerCut, machine));
  if (is_server(machine)) crash_server(seat(machine));
  fleet_.crash(fleet_.index_of(machine), loss);
}

void Stage::start(const std::string& machine) {
  if (lost_.contains(machine) || fleet_.is_up(machine)) return;
  while (const auto stop = stops_.extract(machine)) history_.faults[stop.mapped()].until = now();
  fleet_.start(fleet_.index_of(machine));
  if (!is_server(machine)) return;
  start_server(seat(machine));
  extend(seat(machine));
}

void Stage::lose(const std::string& machine, Loss loss) {
  stop(machine, loss);
  lost_.insert(machine);
}

void Stage::bring_back(const std::string& machine) {
  lost_.erase(machine);
  if (is_server(machine) && seat(machine).witness != &witnesses_.back()) {
    Seat& old = seat(machine);
    DK_ASSERT(old.server == nullptr);
    old.disk.wipe();
    old.disk.identity = {{machine, identity_.cluster_id, identity_.recovery_epoch}, false};
    old.store = std::make_unique<store::MemoryStore>();
    old.witness = &witnesses_.back();
    last_leaders_.erase(machine);
  }
  start(machine);
}

Task Stage::isolate(const Machines& side) {
  DK_ASSERT(!side.empty());
  const std::size_t first = history_.faults.size();
  for (const std::string& machine : side) add_fault(Fault::Kind::Cut, machine);
  islands_[first] = {side.begin(), side.end()};
  return [this, first, count = side.size()] {
    if (islands_.erase(first) == 0) return;
    for (std::size_t i = first; i < first + count; ++i) history_.faults[i].until = now();
  };
}

void Stage::set_weather(Random* random) {
  const auto maybe = [random] { return random != nullptr && random->below(3) == 0; };
  if (weather_) history_.faults[*std::exchange(weather_, std::nullopt)].until = now();
  if (random != nullptr) weather_ = add_fault(Fault::Kind::Slow, "");
  Weather weather;
  if (maybe()) weather.delay = any_duration(*random, milliseconds(2), milliseconds(200));
  if (maybe()) weather.lost_permille = random->below(200);
  network_.set_weather(weather);
  faults_ = {};
  if (maybe()) faults_.unavailable_permille = random->below(300);
  if (maybe()) faults_.busy_permille = random->below(500);
  if (maybe()) faults_.work_latency = milliseconds(500);
  for (const auto& one : seats_) {
    one->disk.set_latency(milliseconds(maybe() ? 200 : 3));
    fleet_.machine(fleet_.index_of(one->name))
        .set_speed(SimMachine::kUsualPace, maybe() ? milliseconds(500) : SimMachine::kUsualLatency);
  }
}

// ---- The cluster

SimServer* Stage::leader() const {
  SimServer* server = find_office();
  return server != nullptr && &server->witness() == &witnesses_.back() ? server : nullptr;
}

void Stage::submit(SimLoop& loop, const std::string& from, state::Request request,
                   const state::OnResponse& done) {
  constexpr Duration kTimeout = seconds(12);
  const auto pending = std::make_shared<state::OnResponse>(done);
  const auto respond = [post = loop.poster(), pending](const Result<state::Response>& response) {
    post([pending, response] {
      if (const auto first = std::exchange(*pending, nullptr)) first(Result(response));
    });
  };
  SimServer* server = leader();
  if (server == nullptr || !is_open(from, server->name()))
    return respond(fail(ErrorCode::Unavailable, "no leader"));
  loop.post_after(kTimeout, [respond] { respond(fail(ErrorCode::OutcomeUnknown, "timed out")); });
  server->control().handle(std::move(request), respond);
}

void Stage::begin_log(const std::string& server, const raft::Identity& identity) {
  DK_ASSERT(seat(server).server == nullptr);
  identity_ = identity;
  seat(server).witness = &witnesses_.emplace_back(time_, *seat(server).store);
}

void Stage::check_state() {
  witnesses_.back().check_invariants();
  for (const auto& one : seats_) {
    if (one->server != nullptr)
      one->witness->on_state(one->name, one->server->machine().applied_index(), *one->store);
  }
}

// What node::RunCheck and a server's RpcService do together.
void Stage::check_runs_of_nodes() {
  time_.after(node::RunCheck::kEvery, [this] { check_runs_of_nodes(); });
  for (const std::string& node : machines()) {
    SimServer* server = fleet_.is_up(node) ? find_leader(node) : nullptr;
    if (server == nullptr) continue;
    const store::Reader& reader = server->store().reader();
    const auto running = fleet_.runs(node).under_way();
    for (const RunKey& run : running) {
      const std::string why = must(state::why_unwanted(reader, run, node));
      if (!why.empty()) must(fleet_.stop({node, run, why}));
    }
    const auto lost = must(state::plan_reopening(reader, node, running));
    if (!lost.attempts().empty())
      server->control().submit(state::make_write(state::Kind::ReopenRuns, lost),
                               [](const auto&) {});
  }
}

}  // namespace dkron::sim::world
