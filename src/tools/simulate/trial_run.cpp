#include "tools/simulate/trial_run.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "core/runner/engine/engine.h"
#include "core/runner/engine/virtual_loop.h"
#include "core/runner/report.h"
#include "core/state/commands.h"
#include "core/state/invariants.h"
#include "core/state/machine.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"
#include "lib/telemetry/metrics.h"
#include "tools/simulate/virtual_engine.h"
#include "tools/simulate/virtual_nodes.h"

namespace dkron::simulate {
namespace {

constexpr std::size_t kTrialTimes = 100'000;
constexpr std::size_t kTrialTimesPerJob = 1'500;  // A day of a job that runs every minute.
constexpr Duration kTrialRunLength = milliseconds(100);

// The times that are left out of a frequent job still have deadlines, so reviews need a bound too.
runner::EngineOptions trial_options() {
  runner::EngineOptions options = kVirtualEngine;
  options.deadlines.least_rest = minutes(10);
  return options;
}

class TrialRun {
 public:
  TrialRun(store::Store& store, Instant from, Instant to, TimeZone zone)
      : store_(store), to_(to), zone_(std::move(zone)), clock_(from) {}

  Result<TrialReport> run() {
    DK_ASSIGN(machine_, state::Machine::open(store_, [this](const state::Changes& changes, auto) {
                for (const state::Change& change : changes) publish(change);
              }));
    DK_TRY(state::load_index(store_.reader(), &index_));
    index_.visit([this](const state::JobSummary& job) { jobs_[job.uid].next = job.next; });
    report_.times_per_job =
        std::clamp<std::size_t>(kTrialTimes / (jobs_.size() + 1), 2, kTrialTimesPerJob);
    engine_.start({}, [this](const Result<runner::Engine::Started>& started) {
      if (!started) status_ = fail(started.error());
    });
    loop_.run_tasks();
    while (status_ && loop_.run_next_timer(to_)) continue;
    DK_TRY(status_);
    DK_TRY(check_result());
    return report_;
  }

 private:
  struct Job {
    Instant next;
    std::size_t times = 0;  // That have passed.
    bool has_run = false;
  };

  runner::Services services() {
    const telemetry::Counter unread = metrics_.counter("unread");
    const auto on_proposal = [this](auto commands, auto done, bool) {
      propose(std::move(commands), std::move(done));
    };
    return {lane_,  clock_,      lane_, store_,  index_,
            nodes_, on_proposal, zone_, random_, {unread, unread, unread}};
  }

  VirtualNodes::Callbacks node_callbacks() {
    return {[this](std::uint64_t uid) {
              ++report_.runs;
              if (!std::exchange(jobs_[uid].has_run, true)) ++report_.jobs;
              return kTrialRunLength;
            },
            [](std::uint64_t, const model::Execution&) {},
            [this](std::uint64_t uid, const model::Execution& run) {
              propose({runner::done_command(uid, run, clock_.wall(), random_)}, [](const auto&) {});
            }};
  }

  void propose(std::vector<raft::Command> commands, raft::ProposeCallback done) {
    lane_.post([this, commands = std::move(commands), done = std::move(done)] {
      std::vector<raft::CommandView> views;
      views.reserve(commands.size());
      for (const raft::Command& command : commands)
        views.push_back({command.kind, command.version, 0, command.payload});
      auto outcomes = machine_->apply(machine_->applied_index() + 1, views);
      machine_->publish();
      if (outcomes) return done(std::move(outcomes));
      status_ = fail(outcomes.error());
    });
  }

  void publish(const state::Change& change) {
    if (const auto* changed = std::get_if<state::JobChanged>(&change)) {
      index_.apply(*changed);
      count_time(changed->summary);
    } else if (const auto* deleted = std::get_if<state::JobDeleted>(&change)) {
      index_.apply(*deleted);
    }
    engine_.on_change(change);
  }

  void count_time(const state::JobSummary& summary) {
    Job& job = jobs_[summary.uid];
    if (std::exchange(job.next, summary.next) == summary.next) return;
    if (++job.times < report_.times_per_job || job.next.is_zero() || job.next >= to_) return;
    ++report_.shortened_jobs;
    propose({runner::set_next_command(summary.uid, summary.schedule_revision, to_, clock_.wall())},
            [](const auto&) {});
  }

  Result<void> check_result() {
    std::string ignored;
    index_.visit([&](const state::JobSummary& job) {
      const bool was_due = !job.disabled && !job.next.is_zero() && job.next < to_ - minutes(1);
      if (was_due && jobs_[job.uid].times == 0) ignored = job.name;
    });
    if (!ignored.empty())
      return fail(ErrorCode::Corrupt, "job " + ignored + " came due, but got no outcome");
    DK_ASSIGN(const auto violations, state::check_invariants(store_.reader()));
    if (violations.empty()) return {};
    return fail(ErrorCode::Corrupt, "the state became inconsistent: " + violations.front());
  }

  store::Store& store_;
  const Instant to_;
  const TimeZone zone_;
  Result<void> status_;
  TrialReport report_;
  std::unordered_map<std::uint64_t, Job> jobs_;

  runner::VirtualClock clock_;
  runner::VirtualLoop loop_{clock_};
  runner::VirtualLoop::Lane lane_{loop_, runner::VirtualLoop::Rank::Runner};
  SeededRandom random_{0};
  telemetry::Metrics metrics_;
  std::unique_ptr<state::Machine> machine_;
  state::JobIndex index_;
  const SimulatedNodes one_node_for_all_;
  VirtualNodes nodes_{lane_, clock_, one_node_for_all_, random_, node_callbacks()};
  runner::Engine engine_{services(), trial_options()};
};

}  // namespace

Result<TrialReport> run_trial(store::Store& store, Instant from, Instant to, const TimeZone& zone) {
  DK_ASSERT(from < to);
  return TrialRun(store, from, to, zone).run();
}

}  // namespace dkron::simulate
