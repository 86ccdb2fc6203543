#include "core/runner/owed/owed_watch.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/runner/backfiller.h"
#include "core/runner/node_choice.h"
#include "core/runner/owed/owed_step.h"
#include "core/state/commands.h"
#include "domain/model/rows.h"
#include "lib/base/log.h"

namespace dkron::runner {

OwedWatch::OwedWatch(const Services& services, GroupIds& groups, WatchPace pace)
    : services_(services),
      groups_(groups),
      poll_interval_(pace.is_virtual ? Backfiller::kVirtualPollInterval : WatchPace::kRealStep) {
  term_.begin();
  find_jobs();
}

void OwedWatch::on_change(const state::JobChanged& change) {
  const state::JobSummary& job = change.summary;
  if (job.owed.uncertain > 0) uncertain_.insert(job.uid);
  const bool is_decided = job.owed.uncertain == 0 && uncertain_.erase(job.uid) > 0;
  if (is_decided) unsettled_.insert(job.uid);
  if (is_decided || has_work(job)) wake(job.uid);
}

void OwedWatch::on_change(const state::JobDeleted& change) {
  uncertain_.erase(change.uid);
  if (change.owed_times == 0) return;
  log::warning("scheduler: Deleted a job that still owed work",
               {{"job", change.name}, {"owed_times", change.owed_times}});
}

void OwedWatch::on_job_loaded(const state::JobSummary& job) {
  const bool has_failed = job.status > state::Status::Success && !job.is_failure_settled;
  const bool has_missed = job.last_missed > job.last_success && !job.is_miss_settled;
  const bool may_lack_entries =
      !job.owes && !job.has_parent && (has_failed || has_missed || job.has_failed_pipeline);
  if (job.owed.uncertain > 0) uncertain_.insert(job.uid);
  if (may_lack_entries) unadopted_.insert(job.uid);
  if (may_lack_entries || has_work(job)) wake(job.uid);
}

// Repeats until one attempt has succeeded.
void OwedWatch::find_jobs() {
  term_.after(seconds(1), [this] { find_jobs(); });
  const auto read = [&store = services_.store] { return list_uncertain_jobs(store.reader()); };
  std::ignore = term_.read(read, [this](const Result<std::vector<std::uint64_t>>& uids) {
    if (!uids) return log::error("scheduler: Cannot read owed work", {{"error", uids.error()}});
    term_.cancel_alarm();
    const bool was_in_round = std::exchange(is_in_round_, true);  // The visit locks the index.
    services_.index.visit_notable(Instant(), [this](const auto& job) { on_job_loaded(job); });
    unadopted_.insert_range(*uids);
    unsettled_.insert_range(*uids);
    for (const std::uint64_t uid : *uids) wake(uid);
    if (!was_in_round) end_round();
  });
}

void OwedWatch::wake(std::uint64_t uid) {
  if (watched_.empty()) poll_alarm_.after(poll_interval_, [this] { poll(); });
  watched_.insert(uid);
  changed_.insert(uid);
  begin_round();
}

void OwedWatch::poll() {
  if (watched_.empty()) return;
  poll_alarm_.after(poll_interval_, [this] { poll(); });
  changed_ = watched_;
  begin_round();
}

void OwedWatch::begin_round() {
  if (is_in_round_ || changed_.empty()) return;
  std::vector<OwedStep> steps;
  while (!changed_.empty() && steps.size() < kJobsPerRound) {
    const auto next = changed_.upper_bound(last_read_);
    last_read_ = changed_.extract(next == changed_.end() ? changed_.begin() : next).value();
    steps.push_back(
        {last_read_, unadopted_.erase(last_read_) > 0, unsettled_.erase(last_read_) > 0});
  }
  const auto read = [steps, &store = services_.store, zone = services_.server_zone,
                     now = services_.clock.wall()] {
    const auto reader = store.snapshot();
    std::vector<OwedStep> planned = steps;
    for (OwedStep& step : planned) {
      if (const auto done = plan_owed_step(*reader, zone, now, &step); !done)
        log::error("scheduler: Cannot read owed work", {{"error", done.error()}});
    }
    return planned;
  };
  is_in_round_ = term_.read(read, [this](const auto& planned) { propose(planned); });
  for (const OwedStep& step : steps) {
    if (!is_in_round_ && step.checks_adoption) unadopted_.insert(step.uid);
    if (!is_in_round_ && step.checks_settlement) unsettled_.insert(step.uid);
  }
}

// A repeat that has to wait for the lost node would start just before that node reports.
bool OwedWatch::awaits_late_result(const OwedStep& step) {
  if (!step.lost_job || step.lost_node.empty()) return false;
  const Duration now = services_.clock.steady();
  if (services_.nodes.is_alive(step.lost_node)) {
    const auto absent = absent_at_.find(step.uid);
    // It may have returned together with this leader.
    return now - (absent != absent_at_.end() ? absent->second : began_at_) < kReportTime;
  }
  absent_at_[step.uid] = now;
  const model::Job& job = *step.lost_job;
  return services_.nodes.select_for(job, needs::of_run(job, {needs::RunTraits::Time::Past}))
      .empty();
}

void OwedWatch::propose(const std::vector<OwedStep>& steps) {
  DK_ASSERT(is_in_round_);
  std::vector<raft::Command> commands;
  std::vector<std::uint64_t> adopted;
  std::size_t runs = services_.nodes.waiting();
  store::SettleTimesCommand settle;
  for (const OwedStep& step : steps) {
    if (step.checks_settlement) unsettled_.insert(step.uid);
    if (step.settled) *settle.add_jobs() = *step.settled;
    if (step.adoption) {
      commands.push_back(state::make_command(state::Kind::AdoptOwed, *step.adoption));
      adopted.push_back(step.uid);
    } else if (!unadopted_.contains(step.uid) && !unsettled_.contains(step.uid) &&
               !has_work(services_.index.flags_of(step.uid))) {
      watched_.erase(step.uid);
      absent_at_.erase(step.uid);
    }
    if (step.listing)
      commands.push_back(state::make_command(state::Kind::ListOwedTimes, *step.listing));
    // Like backfills, it leaves the rest of the admission capacity to regular runs.
    if (!step.finish || runs >= Backfiller::kWaitingRunsLimit || awaits_late_result(step)) continue;
    store::FinishOwedCommand finish = *step.finish;
    if (const auto& job = step.launched_job) {
      const auto targets = services_.nodes.select_for(*job, needs::of_run(*job, step.traits));
      const auto is_done = [&step](const state::RunTarget& target) {
        return std::ranges::contains(step.done_nodes, target.node);
      };
      if (std::ranges::all_of(targets, is_done)) continue;
      state::add_targets(&finish, targets);
      finish.set_has_limited_node(has_limited_node(services_.nodes, finish.targets()));
    }
    ++runs;
    finish.set_group(groups_.next_for(finish.uid()));
    model::set_time(finish.mutable_now(), services_.clock.wall());
    commands.push_back(state::make_command(state::Kind::FinishOwed, finish));
  }
  if (!settle.jobs().empty())
    commands.push_back(state::make_command(state::Kind::SettleTimes, settle));
  if (commands.empty()) return end_round();
  term_.propose(std::move(commands), [this, adopted](const auto& outcomes) {
    if (!outcomes) unadopted_.insert(adopted.begin(), adopted.end());
    end_round();
  });
}

void OwedWatch::end_round() {
  is_in_round_ = false;
  begin_round();
}

}  // namespace dkron::runner
