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

inline bool differs_only_in_jitter(const model::Job& before, const model::Job& job) {
  return before.schedule == job.schedule && before.schedules == job.schedules &&
         before.timezone == job.timezone && before.dst_policy == job.dst_policy &&
         before.starts_at == job.starts_at && before.only_on == job.only_on &&
         before.not_on == job.not_on && before.on_closed == job.on_closed && !before.disabled &&
         !before.is_child();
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
