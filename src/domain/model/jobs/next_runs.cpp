#include "domain/model/jobs/next_runs.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <string>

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

namespace {

Duration compute_missed_window(const Job& job) {
  constexpr int kRunsCompared = 16;
  constexpr Instant kComparedFrom = Instant::from_unix(1'735'689'600);  // 2025-01-01
  Job times;
  times.name = job.name;
  times.schedule = job.schedule;
  times.schedules = job.schedules;
  times.timezone = "UTC";  // A change of daylight saving time must not affect the result.
  const auto schedule = parse_schedule(times, TimeZone::utc());
  if (!schedule) return MissedRuns::kDefaultWindow;
  if (schedule->kind() == cron::Schedule::Kind::After)
    return std::max(schedule->grace(), MissedRuns::kDefaultWindow);
  Instant run = schedule->next_after(kComparedFrom);
  if (run.is_zero()) return MissedRuns::kDefaultWindow;
  Duration window = hours(24);
  for (int runs = 1; runs < kRunsCompared && window > MissedRuns::kDefaultWindow; ++runs) {
    const Instant next = schedule->next_after(run);
    if (next.is_zero() && runs == 1) return hours(1);
    if (next.is_zero()) break;
    window = std::min(window, (next - run) / 2);
    run = next;
  }
  return std::max<Duration>(std::chrono::floor<minutes>(window), MissedRuns::kDefaultWindow);
}

}  // namespace

Duration default_missed_window(const Job& job) {
  constexpr std::size_t kKnownWindowsLimit = 256;
  constexpr std::size_t kKnownScheduleBytes = 128;
  if (job.has_former_defaults || job.is_child() || job.schedule == "@manually")
    return MissedRuns::kDefaultWindow;
  if (job.schedule.starts_with("@at ")) return hours(1);
  // A `~` stands for a number that depends on the job's name.
  if (!job.schedules.empty() || job.schedule.contains('~') ||
      job.schedule.size() > kKnownScheduleBytes)
    return compute_missed_window(job);
  // The jobs of a cluster share few expressions, and the search would add a tenth to each save.
  thread_local std::map<std::string, Duration> known;
  if (const auto found = known.find(job.schedule); found != known.end()) return found->second;
  if (known.size() == kKnownWindowsLimit) known.clear();
  return known[job.schedule] = compute_missed_window(job);
}

Instant time_of_timer(const Job& job, const TimeZone& server_zone) {
  const auto schedule = parse_schedule(job, server_zone);
  const bool is_timer = schedule && (schedule->kind() == cron::Schedule::Kind::At ||
                                     schedule->kind() == cron::Schedule::Kind::After);
  return is_timer ? schedule->instant() : Instant();
}

}  // namespace dkron::model
