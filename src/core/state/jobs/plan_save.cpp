#include "core/state/jobs/plan_save.h"

#include "core/state/jobs/jitter.h"
#include "domain/model/rows.h"
#include "lib/cron/following.h"
#include "lib/cron/time_range.h"

namespace dkron::state {

store::Overdue find_overdue(const model::Job& stored, const Result<cron::Schedule>& schedule,
                            Instant now) {
  store::Overdue overdue;
  overdue.set_schedule_revision(stored.schedule_revision);
  Instant first = stored.next;
  if (!schedule || first.is_zero()) return overdue;
  if (first <= stored.last_instant) {
    first = cron::following(*schedule, cron::newest_due(*schedule, first, stored.last_instant));
  }
  if (first.is_zero() || first > now) return overdue;
  const Instant last = cron::newest_due(*schedule, first, now);
  const cron::TimeCount counted = cron::count_range(*schedule, first, last);
  model::set_time(overdue.mutable_first(), first);
  model::set_time(overdue.mutable_last(), last);
  overdue.set_count(counted.count);
  overdue.set_count_is_minimum(counted.is_minimum);
  return overdue;
}

Result<store::SetJobCommand> plan_save(model::SharedJob job, const model::Job* stored,
                                       const TimeZone& zone, Instant now) {
  store::SetJobCommand command;
  Result<cron::Schedule> before = fail(ErrorCode::NotFound, "the job is new");
  if (stored != nullptr) {
    before = model::parse_schedule(*stored, zone);
    *command.mutable_overdue() = find_overdue(*stored, before, now);
  }
  // The phase of an @every job depends on its last activation. `decided_until` is computed below.
  const Instant last_instant = stored != nullptr && stored->has_same_schedule(*job)
                                   ? stored->last_instant
                                   : job->last_instant;
  if (job->last_instant != last_instant || !job->decided_until.is_zero()) {
    model::Job continued = *job;
    continued.last_instant = last_instant;
    continued.decided_until = Instant();
    job = job.revised(std::move(continued));
  }
  *command.mutable_definition() = model::to_definition(*job);
  if (command.definition().ByteSizeLong() > model::kJobLimitBytes) {
    return fail(ErrorCode::InvalidArgument, "the job is larger than 256 KiB");
  }
  if (const auto schedule = job.schedule(zone)) {
    Instant next = before ? model::next_after_edit(*stored, *before, *job, *schedule, now)
                          : model::next_activation(*job, *schedule, now);
    if (stored != nullptr && job->jitter > Duration(0) && !next.is_zero()) {
      const Instant decided = move_decided_time(model::to_definition(*stored), command.definition(),
                                                stored->last_instant, stored->decided_until, now);
      if (next <= decided) next = schedule->next_after(decided);
    }
    if (!next.is_zero()) model::set_time(command.mutable_next(), next);
  }
  command.set_calendars_revision(job->calendars_revision);
  model::set_time(command.mutable_now(), now);
  model::set_time(command.mutable_definition()->mutable_changed_at(), now);
  return command;
}

}  // namespace dkron::state
