#include "core/runner/engine/engine.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/runner/backfiller.h"
#include "core/runner/due/node_wait_watch.h"
#include "core/runner/engine/defaults_adopter.h"
#include "core/runner/expiry/job_expiry.h"
#include "core/runner/owed/hang_watch.h"
#include "core/runner/owed/owed_watch.h"
#include "core/runner/success_watch.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/runs/doubtful_attempts.h"
#include "lib/base/assert.h"

namespace dkron::runner {

// Each starts its work when it is constructed, so they start in this order.
struct Engine::Watches {
  Watches(const Services& services, GroupIds& groups, const EngineOptions& options)
      : defaults(services),
        backfiller(services, groups, options.watches),
        success(services, options.watches),
        deadlines(services, options.deadlines, [this] { expiry.check_unfinished(); }),
        expiry(services, options.watches),
        owed(services, groups, options.watches),
        hangs(services),
        node_waits(services) {}

  DefaultsAdopter defaults;
  Backfiller backfiller;
  SuccessWatch success;
  DeadlineWatch deadlines;
  JobExpiry expiry;
  OwedWatch owed;
  HangWatch hangs;
  NodeWaitWatch node_waits;
};

Engine::Engine(const Services& services, const EngineOptions& options)
    : Engine(services, services, options) {}

Engine::Engine(const Services& services, const Services& launcher_services,
               const EngineOptions& options)
    : services_(services),
      options_(options),
      launcher_(launcher_services, groups_, options.launch) {}

Engine::~Engine() = default;

void Engine::start(const Decided& decided, const OnStarted& done) {
  DK_ASSERT(!term_.is_active() && watches_ == nullptr);
  term_.begin();
  // The runner acts on what changes during the read. It is harmless if the read has it too.
  if (may_launch_) runner_.start();
  using Work = std::pair<state::OpenWork, std::vector<state::ActiveRun>>;
  const auto read = [&store = services_.store, now = services_.clock.wall()]() -> Result<Work> {
    const auto reader = store.snapshot();
    DK_ASSIGN(auto open, state::list_open_work(*reader));
    DK_TRY(state::bar_moved_attempts(*reader, now, &open.groups));
    DK_ASSIGN(auto pipelines, state::list_all_active_runs(*reader));
    return Work{std::move(open), std::move(pipelines)};
  };
  const auto then = [this, decided, done](Result<Work> work) {
    if (!work) return fail_start(work.error(), done);
    // Pipeline runs pass a step in the order of their IDs, and this clock may be behind.
    for (const state::ActiveRun& run : work->second)
      groups_.continue_after(run.root, run.kind != state::ActiveRun::Kind::Regular);
    take_over(std::move(work->first), decided, done);
  };
  if (!term_.read(read, then)) fail_start({ErrorCode::Overloaded, "the workers are busy"}, done);
}

void Engine::take_over(state::OpenWork work, Decided decided, const OnStarted& done) {
  decided.until = std::max(decided.until, work.decided_until);
  launcher_.on_change(state::SchedulerChanged{work.scheduler});
  const auto then = [this, decided = std::move(decided), done,
                     open_runs = work.groups.size()](const Result<void>& taken) {
    if (!taken) return fail_start(taken.error(), done);
    DK_ASSERT(watches_ == nullptr);
    Started started{open_runs};
    if (may_launch_) {
      started.overdue_jobs = launcher_.start(decided);
      watches_ = std::make_unique<Watches>(services_, groups_, options_);
    }
    done(started);
  };
  runner_.take_over(std::move(work), term_.guard(then));
}

void Engine::fail_start(const Error& error, const OnStarted& done) {
  stop();
  done(fail(error));
}

void Engine::stop(const Task& after_runner) {
  term_.end();
  runner_.stop();
  if (after_runner) after_runner();
  stop_launcher_and_watches();
}

void Engine::stop_launching() {
  may_launch_ = false;
  stop_launcher_and_watches();
  runner_.stop();
}

// A launcher that has not started keeps the decided times that nodes have reported meanwhile.
void Engine::stop_launcher_and_watches() {
  if (watches_ == nullptr) return;
  launcher_.stop();
  watches_.reset();
}

void Engine::notify_launcher(const state::Change& change) {
  state::notify(launcher_, change);
}

void Engine::notify_runner_and_watches(const state::Change& change) {
  const auto notify_all = [this](const auto& kind) {
    state::notify(runner_, kind);
    if (watches_ == nullptr) return;
    state::notify(watches_->defaults, kind);
    state::notify(watches_->backfiller, kind);
    state::notify(watches_->success, kind);
    state::notify(watches_->deadlines, kind);
    state::notify(watches_->expiry, kind);
    state::notify(watches_->owed, kind);
    state::notify(watches_->hangs, kind);
    state::notify(watches_->node_waits, kind);
  };
  std::visit(notify_all, change);
}

void Engine::on_job_loaded(const state::JobChanged& job) {
  launcher_.on_change(job);
  if (watches_ == nullptr) return;
  watches_->defaults.on_job_loaded(job.summary);
  watches_->success.on_change(job);
  watches_->deadlines.on_change(job);
  watches_->expiry.on_change(job);
  watches_->hangs.on_change(job);
  watches_->node_waits.on_change(job);
  watches_->owed.on_job_loaded(job.summary);
}

}  // namespace dkron::runner
