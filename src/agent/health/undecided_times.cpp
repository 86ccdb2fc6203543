#include "agent/health/undecided_times.h"

#include <algorithm>
#include <string>

#include "core/state/reports/undecided.h"
#include "lib/base/run_on_worker.h"

namespace dkron::agent {
namespace {

// A catch-up would run only the roots of pipelines.
std::string advise_on_undecided(const state::UndecidedCensus& census) {
  if (census.are_owed)
    return "See `dkron owed --cause may_have_run`, check whether the work was done, and then "
           "finish, mark or dismiss them";
  const std::string since =
      census.is_partial ? "-30d" : format_rfc3339(census.first.floor_seconds());
  return "See `dkron catch-up --since=" + since +
         "`, then run them with --include-may-have-run, or use --dismiss";
}

cluster::Finding describe_undecided(const state::UndecidedCensus& census) {
  constexpr std::size_t kJobsShown = 5;
  const std::size_t jobs = census.jobs.size();
  // A partial count of the times can be far below that of the owed work.
  const std::string times =
      census.is_partial ? "scheduled times of at least "
                        : std::to_string(census.times) +
                              (census.times == 1 ? " scheduled time of " : " scheduled times of ");
  cluster::Finding finding = cluster::make_finding(
      "times_undecided", "",
      times + std::to_string(jobs) + (jobs == 1 ? " job" : " jobs") + " may or may not have run",
      advise_on_undecided(census));
  finding.jobs = census.jobs;
  finding.jobs.resize(std::min(jobs, kJobsShown));
  return finding;
}

}  // namespace

UndecidedTimes::UndecidedTimes(leader::Leader& leader, Workers& workers)
    : leader_(leader), workers_(workers), timer_(leader.runner_services().loop.make_timer()) {
  count_after(Duration(0));
}

void UndecidedTimes::count_after(Duration delay) {
  timer_->start(delay, [this] {
    const runner::Services& services = leader_.runner_services();
    const bool is_accepted = run_on_worker(
        workers_, services.loop,
        [&store = services.store, now = services.clock.wall(), zone = services.server_zone] {
          return state::count_undecided(*store.snapshot(), now, zone);
        },
        [this](const Result<state::UndecidedCensus>& census) {
          count_after(kInterval);
          if (census) on_census(*census);
        });
    if (!is_accepted) count_after(kInterval);
  });
}

void UndecidedTimes::on_census(const state::UndecidedCensus& census) {
  findings_.clear();
  if (!census.jobs.empty()) findings_.push_back(describe_undecided(census));
  if (census.settled.jobs().empty() || !leader_.is_established()) return;
  // After a failure, the next census finds the same jobs.
  leader_.runner_services().propose(
      {state::make_command(state::Kind::SettleTimes, census.settled)}, [](const auto&) {}, false);
}

}  // namespace dkron::agent
