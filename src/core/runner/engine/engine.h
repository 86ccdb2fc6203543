// Engine: everything that turns a leader's state into runs: the launcher, the runner, the
// backfiller and the watches.
//
// A server's leader, `dkron simulate`, drills and tests all use it, so they start, stop and notify
// the same parts in the same order. The backfiller and the watches exist only while it runs, so
// they keep nothing from one leadership to the next. Main loop's thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "core/runner/deadlines/deadline_watch.h"
#include "core/runner/engine/term.h"
#include "core/runner/engine/watch_pace.h"
#include "core/runner/launcher.h"
#include "core/runner/runner.h"
#include "core/runner/services.h"
#include "core/state/changes.h"
#include "core/state/views.h"

namespace dkron::runner {

struct EngineOptions {
  LaunchOptions launch{};
  DeadlinePace deadlines{};
  WatchPace watches{};
};

class Engine {
 public:
  struct Started {
    std::size_t open_runs = 0;
    std::size_t overdue_jobs = 0;
  };
  using OnStarted = std::function<void(const Result<Started>&)>;

  explicit Engine(const Services& services, const EngineOptions& options = {});
  // The launcher gets its own services, so that a virtual loop can rank its timers.
  Engine(const Services& services, const Services& launcher_services, const EngineOptions& options);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  // Reads the open runs and dispatches them again, and only then starts the launcher and the
  // watches. Calls `done` once, unless stop() comes first. After an error, it is stopped.
  void start(const Decided& decided, const OnStarted& done);
  // Does nothing to parts that are already stopped. `after_runner` is called once nothing is
  // dispatched any more, and before the other parts stop.
  void stop(const Task& after_runner = nullptr);
  // For a shutdown: it never launches or dispatches again, but start() still completes.
  void stop_launching();
  bool may_launch() const { return may_launch_; }

  // To be called for every applied change, after the job index has it. `before_runner` is for
  // those who must know of a change before the runner acts on it.
  template <class BeforeRunner>
  void on_change(const state::Change& change, const BeforeRunner& before_runner) {
    notify_launcher(change);
    before_runner();
    notify_runner_and_watches(change);
  }
  void on_change(const state::Change& change) {
    on_change(change, [] {});
  }
  void on_job_loaded(const state::JobChanged& job);  // See state::JobLoader.

  GroupIds& groups() { return groups_; }
  Launcher& launcher() { return launcher_; }
  Runner& runner() { return runner_; }
  const Runner& runner() const { return runner_; }

 private:
  struct Watches;

  void take_over(state::OpenWork work, Decided decided, const OnStarted& done);
  void fail_start(const Error& error, const OnStarted& done);
  void stop_launcher_and_watches();
  void notify_launcher(const state::Change& change);
  void notify_runner_and_watches(const state::Change& change);

  const Services services_;
  const EngineOptions options_;
  Term term_{services_};
  GroupIds groups_{services_.clock};
  Launcher launcher_;
  Runner runner_{services_, groups_, &launcher_.keys()};
  std::unique_ptr<Watches> watches_;  // Null unless the launcher runs.
  bool may_launch_ = true;
};

}  // namespace dkron::runner
