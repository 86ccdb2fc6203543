#include "tools/simulate/trial_run.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "core/runner/launcher.h"
#include "core/runner/report.h"
#include "core/runner/runner.h"
#include "core/state/invariants.h"
#include "core/state/machine.h"
#include "core/state/views.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"
#include "lib/telemetry/metrics.h"
#include "tools/simulate/virtual_loop.h"
#include "tools/simulate/virtual_nodes.h"

namespace dkron::simulate {
namespace {

constexpr std::size_t kTrialTimes = 100'000;
constexpr std::size_t kTrialTimesPerJob = 1'500;  // A day of a job that runs every minute.
constexpr Duration kTrialRunLength = milliseconds(100);

class TrialRun {
 public:
  TrialRun(store::Store& store, Instant from, Instant to, TimeZone zone)
      : store_(store), to_(to), zone_(std::move(zone)), loop_(from) {}

  Result<TrialReport> run() {
    DK_ASSIGN(machine_, state::Machine::open(store_, [this](const state::Changes& changes, auto) {
                for (const state::Change& change : changes) publish(change);
              }));
    DK_TRY(state::load_index(store_.reader(), &index_));
    index_.visit([this](const state::JobSummary& job) { jobs_[job.uid].next = job.next; });
    report_.times_per_job =
        std::clamp<std::size_t>(kTrialTimes / (jobs_.size() + 1), 2, kTrialTimesPerJob);
    DK_TRY(take_over());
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
    return {lane_,  loop_,       lane_, store_,  index_,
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
              propose({runner::done_command(uid, run, loop_.wall(), random_)}, [](const auto&) {});
            }};
  }

  // The steps of a new leader; see leader::Office.
  Result<void> take_over() {
    DK_ASSIGN(auto work, state::list_open_work(store_.reader()));
    runner::Decided decided;
    decided.until = work.decided_until;
    launcher_.on_change(state::SchedulerChanged{work.scheduler});
    runner_.start();
    runner_.take_over(std::move(work), [this, decided](const Result<void>& taken) {
      if (!taken) status_ = taken;
      launcher_.start(decided);
    });
    loop_.run_tasks();
    return {};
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
    state::notify(launcher_, change);
    state::notify(runner_, change);
  }

  void count_time(const state::JobSummary& summary) {
    Job& job = jobs_[summary.uid];
    if (std::exchange(job.next, summary.next) == summary.next) return;
    if (++job.times < report_.times_per_job || job.next.is_zero() || job.next >= to_) return;
    ++report_.shortened_jobs;
    propose({runner::set_next_command(summary.uid, summary.schedule_revision, to_, loop_.wall())},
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

  VirtualLoop loop_;
  VirtualLoop::Lane lane_{loop_, VirtualLoop::Rank::Runner};
  SeededRandom random_{0};
  telemetry::Metrics metrics_;
  std::unique_ptr<state::Machine> machine_;
  state::JobIndex index_;
  const SimulatedNodes one_node_for_all_;
  VirtualNodes nodes_{lane_, loop_, one_node_for_all_, random_, node_callbacks()};
  runner::GroupIds group_ids_{loop_};
  runner::Launcher launcher_{
      services(), group_ids_, {.recheck = kRangeLimit, .reads_ahead = false}};
  runner::Runner runner_{services(), group_ids_};
};

}  // namespace

Result<TrialReport> run_trial(store::Store& store, Instant from, Instant to, const TimeZone& zone) {
  DK_ASSERT(from < to);
  return TrialRun(store, from, to, zone).run();
}

}  // namespace dkron::simulate
