#include "domain/model/jobs/passed_timer.h"

#include <algorithm>

namespace dkron::model {

Result<std::optional<Instant>> find_passed_time(const Job& job, const cron::Schedule& schedule,
                                                Instant now) {
  using enum cron::Schedule::Kind;
  constexpr Duration kOnTimeDelay = seconds(5);  // As in scheduler::plan().
  const bool is_timer = schedule.kind() == At || schedule.kind() == After;
  if (job.disabled || job.is_child() || !(is_timer || has_only_fixed_times(job)) ||
      !next_activation(job, schedule, now).is_zero() || job.starts_at > now)
    return std::nullopt;
  const MissedRuns missed = job.missed();
  const Duration window =
      missed.policy == MissedPolicy::Skip ? kOnTimeDelay : std::max(missed.window, kOnTimeDelay);
  const Instant first =
      schedule.kind() == After ? Instant() : next_activation(job, schedule, now - window);
  if (!first.is_zero()) return first;
  return invalid(
      "the scheduled time has passed, so the job would never run; choose a later time, or allow " +
      std::string(schedule.kind() == After ? "a longer grace period"
                                           : "a later start with missed_runs.window"));
}

}  // namespace dkron::model
