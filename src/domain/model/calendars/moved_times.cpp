#include "domain/model/calendars/moved_times.h"

#include <algorithm>

#include "lib/cron/days.h"
#include "lib/cron/time_range.h"

namespace dkron::model {
namespace {

bool is_scheduled(const Job& job) {
  return !job.disabled && !job.is_child();
}

// A last outcome in the future comes from a clock that was wrong.
Instant last_outcome(const Job& job, Instant now) {
  return job.last_instant <= now ? job.last_instant : Instant();
}

Instant pending_after(const Job& job, Instant now) {
  return job.last_instant <= now ? std::max(now, job.decided_until) : now;
}

Instant earlier_of(Instant a, Instant b) {
  return a.is_zero() || (!b.is_zero() && b < a) ? b : a;
}

// The first time of `schedule` that has no outcome on any day. It ignores whether the job is
// disabled, and when it starts.
Instant first_undecided(const Job& before, const cron::Schedule& before_schedule,
                        const cron::Schedule& schedule, Instant now) {
  const Instant last = last_outcome(before, now);
  const Instant from = pending_after(before, now);
  const bool is_due = before.next > last && before.next <= now;
  const Instant pending = is_due ? before.next : before_schedule.next_after(from);
  if (before.moves_closed_times() && !pending.is_zero()) {
    const Instant next = schedule.continue_from(before_schedule, pending, now);
    return last.is_zero() ? earlier_of(next, schedule.next_after(now)) : next;
  }
  // A time that was skipped can still move into the future, unlike one that has an outcome.
  const Instant skipped = schedule.next_after(from);
  const Instant copy = last.is_zero() ? last : schedule.continue_unmoved(last - nanoseconds(1));
  const bool is_copy = !copy.is_zero() && schedule.day_of(copy) == schedule.day_of(skipped);
  return earlier_of(schedule.continue_unmoved(from), is_copy ? Instant() : skipped);
}

// The latest time after `last` and before `next`. Zero if there is none.
Instant newest_between(const cron::Schedule& schedule, Instant last, Instant next, Instant now) {
  if (last.is_zero()) return {};
  const Instant until =
      next.is_zero() ? now + hours(24 * 2 * cron::kMoveLimitDays) : next - nanoseconds(1);
  const Instant first = schedule.next_after(last);
  return first.is_zero() || first > until ? Instant() : cron::newest_due(schedule, first, until);
}

}  // namespace

Continuation continue_on_other_days(const Job& before, const cron::Schedule& before_schedule,
                                    const Job& job, const cron::Schedule& schedule, Instant now) {
  if ((!before.moves_closed_times() && !job.moves_closed_times()) ||
      schedule.kind() != cron::Schedule::Kind::Fields)
    return {next_activation(job, schedule, now)};
  const Instant last = last_outcome(before, now);
  const Instant first = first_undecided(before, before_schedule, schedule, now);
  const Instant decided = newest_between(schedule, last, first, now);
  if (!is_scheduled(job) || first.is_zero()) return {Instant(), decided};
  // What moves into the time before the job was enabled, or before its start, is not due.
  Instant after = is_scheduled(before) ? last : now;
  if (!job.starts_at.is_zero()) after = std::max(after, job.starts_at - nanoseconds(1));
  return {first > after ? first : schedule.next_after(after), decided};
}

Continuation continue_after_edit(const Job& before, const cron::Schedule& before_schedule,
                                 const Job& job, const cron::Schedule& schedule, Instant now) {
  const bool has_same_expression = schedule.kind() == cron::Schedule::Kind::Fields &&
                                   before.has_same_schedule(job) && before.timezone == job.timezone;
  if (!has_same_expression) return {next_activation(job, schedule, now)};
  if (before.only_on != job.only_on || before.not_on != job.not_on ||
      before.on_closed != job.on_closed) {
    if (before.next.is_zero() || before.next > now)
      return continue_on_other_days(before, before_schedule, job, schedule, now);
    Job recorded = before;  // The edit records the due times as missed.
    recorded.last_instant = cron::newest_due(before_schedule, before.next, now);
    recorded.next = before_schedule.next_after(now);
    return continue_on_other_days(recorded, before_schedule, job, schedule, now);
  }
  const bool has_same_times = is_scheduled(before) && is_scheduled(job) &&
                              before.dst_policy == job.dst_policy &&
                              before.starts_at == job.starts_at && !before.next.is_zero();
  const Instant pending =
      has_same_times ? before_schedule.next_after(pending_after(before, now)) : Instant();
  const Duration added = schedule.delay() - before_schedule.delay();
  // The due times of a job that is behind count as missed, but not those that its delay still held.
  const bool is_behind = before.next <= now && added < Duration(0);
  if (!pending.is_zero() && (before.next == pending || is_behind)) return {pending + added};
  return {next_activation(job, schedule, now)};
}

}  // namespace dkron::model
