#include "domain/model/jobs/next_runs.h"

#include <algorithm>
#include <chrono>

namespace dkron::model {

std::vector<Instant> next_runs(const Job& job, const TimeZone& server_zone, Instant now,
                               std::size_t count) {
  std::vector<Instant> runs;
  const auto schedule = parse_schedule(job, server_zone);
  if (!schedule) return runs;
  Job state = job;
  if (schedule->kind() == cron::Schedule::Kind::Every && !job.next.is_zero())
    state.last_instant = job.next - schedule->interval();
  while (runs.size() < count) {
    const Instant run = next_activation(state, *schedule, now);
    if (run.is_zero() || (!job.expires_at.is_zero() && run > job.expires_at)) break;
    runs.push_back(run);
    state.last_instant = run;
    now = std::max(now, run);
  }
  return runs;
}

std::optional<Duration> suggest_missed_window(Job job, Instant now) {
  constexpr std::size_t kRunsCompared = 16;
  // A change of daylight saving time must not affect the result, but a timer may need its zone.
  const auto schedule = parse_schedule(job, TimeZone::utc());
  if (schedule && schedule->kind() == cron::Schedule::Kind::Fields)
    job.timezone = job.cluster_timezone = "";
  const std::vector<Instant> runs = next_runs(job, TimeZone::utc(), now, kRunsCompared);
  if (runs.empty()) return std::nullopt;
  if (schedule && schedule->kind() == cron::Schedule::Kind::After)
    return std::max(schedule->grace(), MissedRuns::kDefaultWindow);
  Duration window = hours(runs.size() == 1 ? 1 : 24);
  for (std::size_t i = 1; i < runs.size(); ++i)
    window = std::min(window, (runs[i] - runs[i - 1]) / 2);
  return std::max<Duration>(std::chrono::floor<minutes>(window), MissedRuns::kDefaultWindow);
}

Instant time_of_timer(const Job& job, const TimeZone& server_zone) {
  const auto schedule = parse_schedule(job, server_zone);
  const bool is_timer = schedule && (schedule->kind() == cron::Schedule::Kind::At ||
                                     schedule->kind() == cron::Schedule::Kind::After);
  return is_timer ? schedule->instant() : Instant();
}

}  // namespace dkron::model
