#include "recovery/lone_leader.h"

#include "core/state/commands.h"
#include "domain/model/rows.h"
#include "lib/base/log.h"
#include "report.h"
#include "trace.h"

namespace dkron::sim {

std::vector<raft::Command> recovery_commands(Instant now) {
  store::RaiseFenceCommand raise;
  model::set_time(raise.mutable_now(), now);
  store::RecordRecoveryCommand record;
  *record.mutable_recovery()->mutable_at() = raise.now();
  return {state::make_command(state::Kind::RecordRecovery, record),
          state::make_command(state::Kind::RaiseFence, raise)};
}

LoneLeader::LoneLeader(World world, const std::vector<raft::Command>& offline)
    : world_(std::move(world)),
      nodes_(
          loop_, world_.clock, world_.faults,
          {world_.time, world_.random, world_.network, world_.fleet, name_, loop_.poster()},
          runner::Admission::kPlaces, [](const auto&) {}, world_.sites) {
  machine_ = must(state::Machine::open(world_.store, [this](const state::Changes& changes, auto) {
    if (leader_ == nullptr) return;
    for (const state::Change& change : changes) {
      if (const auto* job = std::get_if<state::JobChanged>(&change)) index_.apply(*job);
      if (const auto* job = std::get_if<state::JobDeleted>(&change)) index_.apply(*job);
      if (std::holds_alternative<state::StateReplaced>(change)) load_state();
      world_.on_change(change);
      state::notify(nodes_, change);
      leader_->on_applied(change);
    }
  }));
  apply(offline);
  load_state();
  leader_ = std::make_unique<leader::Leader>(leader_services());
  leader_->on_raft_change();
}

void LoneLeader::load_state() {
  must(state::load_index(world_.store.reader(), &index_));
  nodes_.on_change(state::DrainChanged{must(state::read_drained_nodes(world_.store.reader()))});
}

leader::Leader::Services LoneLeader::leader_services() {
  const telemetry::Counter counter = metrics_.counter("sim", "Unused.");
  return {.loop = loop_,
          .clock = world_.clock,
          .workers = workers_,
          .random = world_.random,
          .server_zone = TimeZone::utc(),
          .node_name = name_,
          .store = world_.store,
          .index = index_,
          .raft = *this,
          .cluster_version = [this] { return machine_->versions().committed; },
          .propose = std::bind_front(&LoneLeader::propose, this),
          .peers = nodes_.peers(),
          .client = world_.client != nullptr ? *world_.client : nodes_.client(),
          .make_nodes = std::bind_front(&SimNodes::attach, &nodes_),
          .executors = executors_,
          .lost_run_timeout = SimNodes::kLostAfter,
          .timings = timings_,
          .counters = {counter, counter, counter},
          .deliver_result =
              [this](auto result, auto done) {
                leader_->results().record_result(std::move(result), std::move(done));
              },
          .process_output = nullptr,
          .check_processor = nullptr,
          .own_server = {{name_},
                         [](Instant) { return std::vector<model::KnownRun>(); },
                         [this] { return world_.recovered_at; }}};
}

std::vector<raft::Outcome> LoneLeader::apply(const std::vector<raft::Command>& commands) {
  std::vector<raft::CommandView> views;
  views.reserve(commands.size());
  for (const raft::Command& command : commands)
    views.push_back({command.kind, command.version, command.request_id, command.payload});
  if (world_.before_entry) world_.before_entry(machine_->applied_index() + 1, commands);
  auto outcomes = must(machine_->apply(machine_->applied_index() + 1, views));
  for (std::size_t i = 0; i < commands.size() && log::is_enabled(log::Level::Debug); ++i)
    log::debug("sim: A command is applied",
               {{"command", describe_command(commands[i])}, {"error", outcomes[i].message}});
  machine_->publish();
  return outcomes;
}

void LoneLeader::propose(std::vector<raft::Command> commands, raft::ProposeCallback done, bool) {
  loop_.post_after(milliseconds(3), [this, commands = std::move(commands), done = std::move(done)] {
    if (happens(world_.random, world_.faults.unavailable_permille))
      return done(fail(ErrorCode::Unavailable, "refused"));
    done(apply(commands));
  });
}

raft::Status LoneLeader::status() const {
  raft::Status status;
  status.role = raft::Status::Role::Leader;
  return status;
}

void LoneLeader::report(std::uint64_t uid, model::Execution execution,
                        std::function<void(bool)> done) {
  leader_->results().record_result(
      {std::move(execution), uid},
      [done = std::move(done)](const auto& recorded) { done(recorded.has_value()); });
}

}  // namespace dkron::sim
