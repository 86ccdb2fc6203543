#include "roles/leader/office.h"

#include "core/state/commands.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"

namespace dkron::leader {
namespace {

constexpr Duration kAgain = milliseconds(500);

}  // namespace

void Office::on_role_change() {
  const raft::Status status = services_.raft.status();
  const bool leads = status.role == raft::Status::Role::Leader;
  // Leadership may be lost and won again before anybody looks; that is another term.
  if (leads == is_leader_ && (!leads || status.term == term_)) return;
  if (is_held_) log::info("dkron: cluster leadership lost");
  if (is_leader_) lay_down();
  is_leader_ = leads;
  term_ = status.term;
  if (!leads) return;
  tenure_.begin();
  take();
}

void Office::on_state_replaced() {
  if (!is_leader_) return;
  lay_down();
  tenure_.begin();
  take();
}

void Office::take() {
  DK_ASSERT(is_leader_ && !is_held_);
  elected_at_ = services_.runner.clock.steady();
  services_.raft.barrier(tenure_.guard([this](const Result<void>& reached) {
    observe(&telemetry::Timings::barrier, elected_at_);
    if (!reached) {
      try_again_later("dkron: failed to wait for barrier", reached.error());
      return;
    }
    if (services_.on_elected) services_.on_elected();
    reach_version_floor();
  }));
}

// The conversion is one entry, so every server applies the same entries by the old rules. It waits
// for no absent server, because none of an older release can return (raft/transport/hello.h).
void Office::reach_version_floor() {
  if (services_.cluster_version() >= state::kOldestLiveVersion) return take_over_work();
  store::SetClusterVersionCommand command;
  command.set_version(state::kOldestLiveVersion);
  // Even the first job of a new cluster must get the current defaults.
  const state::JobIndex& index = services_.runner.index;
  if (services_.version_of_all_servers && index.size() == 0 && !index.is_loading())
    command.set_version(std::max(command.version(), services_.version_of_all_servers()));
  services_.runner.propose(
      {state::make_command(state::Kind::SetClusterVersion, command)},
      tenure_.guard([this](const Result<std::vector<raft::Outcome>>& outcomes) {
        if (outcomes) return take_over_work();
        try_again_later("dkron: Could not raise the cluster version", outcomes.error());
      }),
      false);
}

void Office::take_over_work() {
  DK_ASSERT(is_leader_ && !is_held_);
  DK_ASSERT(services_.cluster_version() >= state::kOldestLiveVersion);
  initialise_cluster();
  services_.recall(tenure_.guard([this](const runner::Decided& decided) {
    services_.engine.start(decided, [this](const Result<runner::Engine::Started>& started) {
      if (started) return enter(*started);
      try_again_later("dkron: failed to establish leadership", started.error());
    });
  }));
}

// The first leader of a cluster writes its id into the state; later ones find it there.
void Office::initialise_cluster() {
  store::InitClusterCommand command;
  command.set_cluster_id(services_.raft.identity().cluster_id);
  services_.runner.propose(
      {state::make_command(state::Kind::InitCluster, command)},
      [](const Result<std::vector<raft::Outcome>>& outcomes) {
        if (!outcomes)
          log::warning("dkron: Could not record the cluster ID", {{"error", outcomes.error()}});
      },
      false);
}

void Office::enter(const runner::Engine::Started& started) {
  DK_ASSERT(is_leader_ && !is_held_);
  is_held_ = true;
  log::info("dkron: cluster leadership acquired");
  if (services_.engine.may_launch()) {
    const state::JobIndex& index = services_.runner.index;
    log::info("agent: Starting scheduler",
              {{index.is_loading() ? "estimated_jobs" : "jobs", index.size()},
               {"open_runs", started.open_runs},
               {"overdue_jobs", started.overdue_jobs}});
    ledger_cleaner_.emplace(services_.runner);
    state_cleaner_.emplace(services_.runner);
  }
  observe(&telemetry::Timings::establish, elected_at_);
  services_.on_taken();
}

void Office::observe(telemetry::Timer telemetry::Timings::*timer, Duration since) const {
  if (services_.timings == nullptr) return;
  (services_.timings->*timer).observe(services_.runner.clock.steady() - since);
}

void Office::lay_down() {
  const Duration since = services_.runner.clock.steady();
  tenure_.end();
  services_.engine.stop(services_.on_lost);
  if (!is_held_) return;
  is_held_ = false;
  stop_cleaners();
  observe(&telemetry::Timings::revoke, since);
}

void Office::stop_launching() {
  services_.engine.stop_launching();
  stop_cleaners();
}

void Office::stop_cleaners() {
  ledger_cleaner_.reset();
  state_cleaner_.reset();
}

void Office::try_again_later(const char* step, const Error& error) {
  log::error(step, {{"error", error}});
  tenure_.after(kAgain, [this] { take(); });
}

}  // namespace dkron::leader
