#include "roles/leader/office.h"

#include "core/state/commands.h"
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
  ++tenure_;
  if (leads) take();
}

void Office::on_state_replaced() {
  if (!is_leader_) return;
  lay_down();
  ++tenure_;
  take();
}

void Office::take() {
  elected_at_ = services_.runner.clock.steady();
  services_.raft.barrier([this, tenure = tenure_](const Result<void>& reached) {
    if (tenure != tenure_) return;
    observe(&telemetry::Timings::barrier, elected_at_);
    if (!reached) {
      try_again_later("dkron: failed to wait for barrier", reached.error());
      return;
    }
    if (services_.on_elected) services_.on_elected();
    initialise_cluster();
    services_.recall([this, tenure](runner::Decided decided) {
      if (tenure != tenure_) return;
      decided_ = std::move(decided);
      // What changes while the open work is read is acted on at once; that it may be told twice is
      // harmless.
      if (may_launch_) services_.runs.start();
      read_open_work();
    });
  });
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

void Office::read_open_work() {
  const bool accepted =
      services_.runner.workers.try_post([this, tenure = tenure_, &store = services_.runner.store,
                                         post = services_.runner.loop.poster()] {
        auto work = state::list_open_work(*store.snapshot());
        post([this, tenure, work = std::move(work)]() mutable {
          if (tenure == tenure_) take_over(std::move(work));
        });
      });
  if (!accepted) {
    try_again_later("dkron: failed to establish leadership",
                    Error{ErrorCode::Overloaded, "the workers are busy"});
  }
}

void Office::take_over(Result<state::OpenWork> work) {
  if (!work) {
    try_again_later("dkron: failed to establish leadership", work.error());
    return;
  }
  const std::size_t open_runs = work->groups.size();
  decided_.until = work->decided_until;
  services_.launcher.on_change(state::SchedulerChanged{work->scheduler});
  services_.runs.take_over(
      std::move(*work), [this, tenure = tenure_, open_runs](const Result<void>& taken) {
        if (tenure != tenure_) return;
        if (taken) {
          enter(open_runs);
        } else {
          try_again_later("dkron: failed to establish leadership", taken.error());
        }
      });
}

void Office::enter(std::size_t open_runs) {
  is_held_ = true;
  log::info("dkron: cluster leadership acquired");
  if (may_launch_) {
    const std::size_t overdue = services_.launcher.start(decided_);
    const state::JobIndex& index = services_.runner.index;
    log::info("agent: Starting scheduler",
              {{index.is_loading() ? "estimated_jobs" : "jobs", index.size()},
               {"open_runs", open_runs},
               {"overdue_jobs", overdue}});
    ledger_cleaner_.start();
    state_cleaner_.start();
    services_.backfiller.start();
    services_.success_watch.start();
    services_.deadline_watch.start();
    services_.job_expiry.start();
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
  services_.runs.stop();
  services_.on_lost();
  if (!is_held_) return;
  is_held_ = false;
  stop_proposers();
  observe(&telemetry::Timings::revoke, since);
}

void Office::stop_launching() {
  may_launch_ = false;
  stop_proposers();
  services_.runs.stop();
}

void Office::stop_proposers() {
  services_.launcher.stop();
  ledger_cleaner_.stop();
  state_cleaner_.stop();
  services_.backfiller.stop();
  services_.success_watch.stop();
  services_.deadline_watch.stop();
  services_.job_expiry.stop();
}

void Office::try_again_later(const char* step, const Error& error) {
  log::error(step, {{"error", error}});
  services_.runs.stop();  // What it has begun is read anew.
  again_timer_ = services_.runner.loop.make_timer();
  again_timer_->start(kAgain, [this, tenure = tenure_] {
    if (tenure == tenure_) take();
  });
}

}  // namespace dkron::leader
