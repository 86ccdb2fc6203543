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

Duration default_missed_window(const Job& job) {
  constexpr std::size_t kRunsCompared = 16;
  constexpr Instant kComparedFrom = Instant::from_unix(1'735'689'600);  // 2025-01-01
  if (job.has_former_defaults || job.is_child() || job.schedule == "@manually")
    return MissedRuns::kDefaultWindow;
  if (job.schedule.starts_with("@at ")) return hours(1);
  Job times;
  times.name = job.name;
  times.schedule = job.schedule;
  times.schedules = job.schedules;
  times.timezone = "UTC";  // A change of daylight saving time must not affect the result.
  const auto schedule = parse_schedule(times, TimeZone::utc());
  if (schedule && schedule->kind() == cron::Schedule::Kind::After)
    return std::max(schedule->grace(), MissedRuns::kDefaultWindow);
  const std::vector<Instant> runs = next_runs(times, TimeZone::utc(), kComparedFrom, kRunsCompared);
  if (runs.empty()) return MissedRuns::kDefaultWindow;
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
