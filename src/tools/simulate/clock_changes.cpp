#include "tools/simulate/clock_changes.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "domain/model/jobs/job_defaults.h"
#include "lib/base/try.h"

namespace dkron::simulate {
namespace {

bool is_due_at(const cron::Schedule& schedule, Instant time) {
  return schedule.next_after(time - nanoseconds(1)) == time;
}

// The job's schedule, without jitter, if the clocks stayed at this UTC offset.
Result<cron::Schedule> at_fixed_offset(const model::Job& job, Duration offset) {
  DK_ASSIGN(const auto on_closed, cron::parse_on_closed(job.on_closed));
  return model::parse_expressions(job, {.zone = TimeZone::fixed(offset),
                                        .days = job.days,
                                        .is_zone_named = true,
                                        .is_zone_forced = true,
                                        .on_closed = on_closed});
}

// Whether the schedule has the minute and second of `time` in each hour of that local day.
bool is_due_every_hour(const cron::Schedule& fixed, Instant time) {
  const int own_hour = fixed.zone().to_civil(time).civil.hour;
  for (int hour = 0; hour < 24; ++hour) {
    if (!is_due_at(fixed, time + hours(hour - own_hour))) return false;
  }
  return true;
}

std::optional<ClockChange> examine_change(const model::Job& job, const cron::Schedule& schedule,
                                          Instant change, Instant from, Instant to) {
  const TimeZone& zone = schedule.zone();
  const seconds before(zone.to_civil(change - nanoseconds(1)).utc_offset_seconds);
  const seconds step = seconds(zone.to_civil(change).utc_offset_seconds) - before;
  const auto fixed = at_fixed_offset(job, before);
  if (!fixed) return std::nullopt;
  // By the old offset, these are the local times that are skipped, or shown for the first time.
  const Instant end = std::max(change, change + step);
  const Instant first = fixed->next_after(std::min(change, change + step) - nanoseconds(1));
  if (first.is_zero() || first >= end || is_due_every_hour(*fixed, first)) return std::nullopt;

  const bool is_gap = step > seconds(0);
  ClockChange found{
      .effect = ClockChange::Effect::Twice, .local_time = "", .zone = zone.name(), .count = 0};
  for (Instant time = first; !time.is_zero() && time < end; time = fixed->next_after(time)) {
    const Instant affected = (is_gap ? change : time - step) + schedule.delay();
    if (affected < from || affected >= to || (!is_gap && !is_due_at(schedule, affected))) continue;
    if (++found.count == 1)
      found.local_time =
          format_rfc3339(time, static_cast<std::int32_t>(before.count())).substr(0, 19);
  }
  if (found.count == 0) return std::nullopt;
  if (!is_gap) return found;
  const bool is_moved = model::dst_policy_of(job) == "run_once_after_gap" &&
                        is_due_at(schedule, change + schedule.delay());
  found.effect = is_moved ? ClockChange::Effect::Moved : ClockChange::Effect::Skipped;
  found.is_chosen = is_moved || job.dst_policy == "skip";
  // The run after the gap makes up for nothing if the job is due then anyway.
  const auto after = at_fixed_offset(job, before + step);
  found.lost_runs = is_moved && after && !is_due_at(*after, change) ? found.count - 1 : found.count;
  return found;
}

}  // namespace

std::vector<ClockChange> find_clock_changes(const model::Job& job, const cron::Schedule& schedule,
                                            Instant from, Instant to) {
  std::vector<ClockChange> changes;
  if (job.disabled || schedule.kind() != cron::Schedule::Kind::Fields) return changes;
  from = std::max(from, job.starts_at);
  if (!job.expires_at.is_zero()) to = std::min(to, job.expires_at + nanoseconds(1));
  // Jitter and a repeated hour can carry the effect of an earlier change into the range.
  Instant change = from - schedule.delay() - hours(24);
  while (schedule.zone().next_transition(change, &change) && change < to) {
    if (auto found = examine_change(job, schedule, change, from, to))
      changes.push_back(std::move(*found));
  }
  return changes;
}

}  // namespace dkron::simulate
