#include "domain/model/calendars/moved_times.h"

#include <algorithm>

#include "domain/model/jobs/job_defaults.h"
#include "lib/base/assert.h"
#include "lib/cron/days.h"
#include "lib/cron/time_range.h"

namespace dkron::model {
namespace {

constexpr Duration kMoveLimit = hours(24 * cron::kMoveLimitDays);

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

// The latest time of `schedule` in (after, until]. Zero if there is none.
Instant newest_in(const cron::Schedule& schedule, Instant after, Instant until) {
  const Instant first = schedule.next_after(after);
  return first.is_zero() || first > until ? Instant() : cron::newest_due(schedule, first, until);
}

// The unmoved time up to which the times of one expression have their outcome. Zero if none has.
// A run on a day with times of its own stands only for those, and one that `previous` has moved
// stands for the next such day.
Instant find_decided_source(const Job& job, const cron::Schedule& moved,
                            const cron::Schedule& plain, Instant now) {
  const Instant last = last_outcome(job, now);
  if (last.is_zero()) return last;
  const Instant decided = std::max(last, job.decided_until);
  const Instant time =
      job.on_closed == "previous" ? newest_in(moved, last - kMoveLimit, last) : Instant();
  if (time.is_zero()) return decided;
  const Instant first = plain.next_after_day(moved.day_of(time) - 1);
  return first.is_zero() ? decided : std::max(decided, plain.on_day(time, plain.day_of(first)));
}

// If `decided` is on a day without times of its own, `next` may have moved them there. The times up
// to the result have their outcome in any case.
Instant find_earliest_source(const cron::Schedule& plain, Instant decided) {
  const Instant open = decided + nanoseconds(1);
  const std::int32_t day = plain.day_of(open);
  const Instant own = plain.next_after_day(day - 1);
  if (!own.is_zero() && plain.day_of(own) == day) return decided;
  const Instant before = newest_in(plain, decided - kMoveLimit - hours(48), decided);
  if (before.is_zero()) return decided;
  const Instant time = plain.on_day(open, plain.day_of(before));
  return open == open.floor_seconds() ? time - nanoseconds(1) : time;
}

// Where the time that was next has moved to.
Instant find_pending(const Job& before, const cron::Schedule& before_schedule,
                     const cron::Schedule& schedule, Instant now) {
  const Instant from = pending_after(before, now);
  const bool is_due = before.next > last_outcome(before, now) && before.next <= now;
  const Instant pending = is_due ? before.next : before_schedule.next_after(from);
  return before.moves_closed_times() && !pending.is_zero()
             ? schedule.continue_from(before_schedule, pending, now)
             : schedule.continue_unmoved(from);
}

// Of one expression, whether or not the job is scheduled.
struct Progress {
  Instant first_undecided;
  Instant decided_until;
};

Progress find_progress(const Job& before, const cron::Schedule& before_schedule,
                       const cron::Schedule& schedule, Instant now) {
  const cron::Schedule plain = before_schedule.on_any_day();
  const Instant pending = find_pending(before, before_schedule, schedule, now);
  const Instant found = find_decided_source(before, before_schedule, plain, now);
  if (found.is_zero()) return {earlier_of(pending, schedule.next_after(now)), Instant()};
  const Duration added = schedule.delay() - before_schedule.delay();
  const Instant source = found + added;
  const Instant undecided = schedule.continue_unmoved(source);
  // After a run that `next` had moved, only the pending time shows how much of its day is left.
  const Instant rest = schedule.continue_unmoved(find_earliest_source(plain, found) + added);
  Instant first = undecided;
  if (!pending.is_zero() && !rest.is_zero()) first = earlier_of(first, std::max(pending, rest));
  // Times that were skipped can still move into the future, unlike those that have an outcome.
  if (!undecided.is_zero() && undecided <= now)
    first = earlier_of(pending, schedule.next_after(now));
  const Instant end = earlier_of(first, undecided);
  const Instant until = end.is_zero() ? source + kMoveLimit : end - nanoseconds(1);
  return {first,
          std::max(std::min(source, until), newest_in(schedule, before.last_instant, until))};
}

Progress find_list_progress(const Job& before, const cron::Schedule& before_schedule,
                            const cron::Schedule& schedule, Instant now) {
  const std::vector<cron::Schedule> old_entries = before_schedule.entries();
  const std::vector<cron::Schedule> entries = schedule.entries();
  DK_ASSERT(old_entries.size() == entries.size());
  Progress all;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const Progress one = find_progress(before, old_entries[i], entries[i], now);
    all = {earlier_of(all.first_undecided, one.first_undecided),
           std::max(all.decided_until, one.decided_until)};
  }
  if (!all.first_undecided.is_zero())
    all.decided_until = std::min(all.decided_until, all.first_undecided - nanoseconds(1));
  return all;
}

}  // namespace

Continuation continue_on_other_days(const Job& before, const cron::Schedule& before_schedule,
                                    const Job& job, const cron::Schedule& schedule, Instant now) {
  if ((!before.moves_closed_times() && !job.moves_closed_times()) ||
      schedule.kind() != cron::Schedule::Kind::Fields)
    return {next_activation(job, schedule, now)};
  const auto [first, decided] = find_list_progress(before, before_schedule, schedule, now);
  if (!is_scheduled(job) || first.is_zero()) return {Instant(), decided};
  // What moves into the time before the job was enabled, or before its start, is not due.
  Instant after = is_scheduled(before) ? last_outcome(before, now) : now;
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
                              dst_policy_of(before) == dst_policy_of(job) &&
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
