// A time keeps its outcome when an edit of `jitter` gives it another delay (docs/schedules.md).
#pragma once

#include <algorithm>

#include "core/state/machine.h"
#include "domain/model/jobs/job.h"

namespace dkron::sim {

inline Duration delay_by_schedule(const model::Job& job) {
  const auto schedule = model::parse_schedule(job, TimeZone::utc());
  const bool has_delay =
      schedule && schedule->kind() == cron::Schedule::Kind::Fields && !job.is_child();
  return has_delay ? schedule->delay() : Duration(0);
}

// A time that has passed counts only within its window, and only if the leader found no such job.
inline bool is_first_time_of_timer(const model::Job& job, Instant time, Instant now, Instant next) {
  if (time > now) return next == time;
  const Duration window =
      job.missed().policy == model::MissedPolicy::Skip ? Duration(0) : job.missed().window;
  return next.is_zero() || (next == time && now - time <= std::max<Duration>(window, seconds(5)));
}

// Whether `next` is the time `pending` of the job before the edit, with the edited job's delay. It
// must still be a time of the job, whatever else the edit has changed.
inline bool is_moved_by_jitter(const model::Job& before, const model::Job& edited, Instant pending,
                               Instant next) {
  const auto schedule = model::parse_schedule(edited, TimeZone::utc());
  return schedule && !pending.is_zero() && before.schedule == edited.schedule &&
         before.schedules == edited.schedules && before.timezone == edited.timezone &&
         next - delay_by_schedule(edited) == pending - delay_by_schedule(before) &&
         next >= edited.starts_at && schedule->next_after(next - nanoseconds(1)) == next;
}

// Where the job's newest decided time lies after the edit; zero unless it has become later.
// `moved_newest` is the result for the previous edit, if no time has been decided since.
inline Instant move_with_jitter(const model::Job& before, const model::Job& edited, Instant newest,
                                Instant moved_newest, Instant now) {
  if (newest.is_zero() || newest - now > state::kClockBack) return {};
  const Instant moved =
      std::max(newest, moved_newest) + (delay_by_schedule(edited) - delay_by_schedule(before));
  return moved > newest ? moved : Instant();
}

// Whether a time that was due before the edit is still to come, with a longer delay.
inline bool is_postponed(const model::Job& before, const model::Job& edited, Instant time) {
  const Duration added = delay_by_schedule(edited) - delay_by_schedule(before);
  if (added <= Duration(0) || edited.next.is_zero() || time + added < edited.next) return false;
  const auto schedule = model::parse_schedule(edited, TimeZone::utc());
  return schedule->next_after(time + added - nanoseconds(1)) == time + added;
}

}  // namespace dkron::sim
