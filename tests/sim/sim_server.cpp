#include "sim_server.h"

#include <cstdio>

#include "raft/address.h"
#include "report.h"
#include "runner/report.h"

namespace dkron::sim {

namespace {

std::string describe(struct raft& raft) {
  std::string text = raft_state_name(raft_state(&raft));
  text += " in term " + std::to_string(raft_current_term(&raft)) + ", group";
  for (unsigned i = 0; i < raft.configuration.n; ++i) {
    const struct raft_server& server = raft.configuration.servers[i];
    text += " " + raft::split_server_address(server.address).node_name;
    if (server.role != RAFT_VOTER) text += " (no vote)";
  }
  return text;
}

}  // namespace

SimServer::SimServer(Environment environment)
    : env_(std::move(environment)),
      loop_(env_.time),
      workers_(loop_, env_.random, env_.faults),
      groups_(env_.clock) {
  const SimRunClient::Surroundings world{env_.time,  env_.random, env_.network,
                                         env_.fleet, env_.name,   loop_.poster()};
  nodes_ = std::make_unique<SimNodes>(loop_, env_.clock, env_.faults, world, env_.spare, *this);
  auto machine = state::Machine::open(env_.store, [this](state::Changes changes, std::uint64_t) {
    loop_.post([this, changes = std::make_shared<state::Changes>(std::move(changes))] {
      on_changes(*changes);
    });
  });
  if (!machine) fail_simulation("the state cannot be opened: " + machine.error().message);
  machine_ = std::move(*machine);
  watched_ = std::make_unique<WatchedMachine>(env_.name, env_.witness, *machine_, env_.store);
  raft_ = std::make_unique<SimRaft>(raft_surroundings(), *watched_);
  raft_->start();
  launcher_ = std::make_unique<runner::Launcher>(services(), groups_);
  runner_ = std::make_unique<runner::Runner>(services(), groups_);
  office_ = std::make_unique<leader::Office>(leader::Office::Services{
      *raft_, services(), *launcher_, *runner_, [] {}, [this] { nodes_->stop(); }});
  load_index();
  control_ = std::make_unique<leader::LeaderControl>(leader::LeaderControl::Services{
      services(), groups_, executors_, [this] { return office_->is_held(); },
      [this] { return raft_->status().leader_name; },
      [](const auto&, const auto&) { return Result<void>(); }});
  loop_.post([this] { office_->on_role_change(); });
}

SimServer::~SimServer() {
  loop_.kill();
}

SimRaft::Surroundings SimServer::raft_surroundings() {
  return SimRaft::Surroundings{
      env_.time,
      loop_,
      env_.random,
      env_.faults,
      env_.clock,
      env_.disk,
      env_.network,
      env_.store,
      env_.name,
      env_.is_founder,
      env_.snapshot_threshold_entries,
      env_.trailing_entries,
      env_.find_peer,
      [this] { office_->on_role_change(); },
      [this](struct raft& raft) { on_turn(raft); },
      [this](const auto& commands) { env_.witness.on_confirmed(commands); }};
}

void SimServer::on_turn(struct raft& raft) {
  if (env_.witness.traces_raft()) {
    std::string state = describe(raft);
    if (state != traced_state_) {
      std::fprintf(stderr, "%s %s: %s, log up to %llu, committed %llu\n",
                   format_duration(env_.time.now()).c_str(), env_.name.c_str(), state.c_str(),
                   raft_last_index(&raft), raft_commit_index(&raft));
    }
    traced_state_ = std::move(state);
  }
  if (raft_state(&raft) != RAFT_LEADER) return;
  env_.witness.on_leader(env_.name, raft_current_term(&raft), raft_last_index(&raft));
}

void SimServer::stall(bool main, bool raft, Duration pause) {
  if (main) loop_.stall(pause);
  if (raft) raft_->thread().stall(pause);
}

void SimServer::load_index() {
  if (auto loaded = state::load_index(env_.store.reader(), &index_); !loaded) {
    fail_simulation("the index cannot be loaded: " + loaded.error().message);
  }
}

runner::Services SimServer::services() {
  const telemetry::Counter counter = metrics_.counter("sim", "Not looked at.");
  return runner::Services{loop_,
                          env_.clock,
                          workers_,
                          env_.store,
                          index_,
                          *nodes_,
                          [this](auto commands, auto callback, bool may_linger) {
                            raft_->propose(std::move(commands), std::move(callback), may_linger);
                          },
                          TimeZone::utc(),
                          env_.random,
                          runner::Counters{counter, counter, counter}};
}

void SimServer::on_changes(const state::Changes& changes) {
  for (const state::Change& change : changes) {
    std::visit([this](const auto& c) { on_change(c); }, change);
  }
}

void SimServer::on_change(const state::JobChanged& change) {
  index_.apply(change);
  launcher_->on_change(change);
}

void SimServer::on_change(const state::JobDeleted& change) {
  index_.apply(change);
  launcher_->on_change(change);
  control_->on_change(change);
  nodes_->on_change(change);
}

void SimServer::report(std::uint64_t uid, model::Execution execution,
                       std::function<void(bool)> done) {
  raft_->propose(
      {runner::done_command(uid, std::move(execution), env_.clock.wall(), env_.random)},
      [done = std::move(done)](const Result<std::vector<raft::Outcome>>& outcomes) {
        done(outcomes.has_value());
      },
      true);
}

void SimServer::on_dispatch(const state::AttemptOpened& attempt) {
  env_.witness.on_dispatch(attempt);
}

void SimServer::on_result(std::uint64_t uid, model::Execution execution, Task answered) {
  report(uid, std::move(execution), [answered = std::move(answered)](bool) { answered(); });
}

void SimServer::on_unbegun(const state::AttemptOpened& attempt, Task stays) {
  runner_->move(attempt, std::move(stays));
}

void SimServer::on_started(std::uint64_t uid, const model::Execution& execution) {
  raft_->propose(
      {runner::started_command(uid, execution)}, [](const Result<std::vector<raft::Outcome>>&) {},
      true);
}

}  // namespace dkron::sim
