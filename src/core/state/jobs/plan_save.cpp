#include "core/state/jobs/plan_save.h"

#include <algorithm>

#include "core/state/index/rules.h"
#include "core/state/jobs/jitter.h"
#include "core/state/owed/owed_rows.h"
#include "domain/model/calendars/moved_times.h"
#include "domain/model/rows.h"
#include "lib/cron/following.h"
#include "lib/cron/time_range.h"

namespace dkron::state {
namespace {

// An edit drops the due times up to the result. Its longer jitter brings the later ones back, from
// `next` on, so they must not be recorded as missed.
Instant find_dropped_until(const cron::Schedule& before, const cron::Schedule& after, Instant next,
                           Instant now) {
  const Duration added = after.delay() - before.delay();
  if (before.kind() != cron::Schedule::Kind::Fields ||
      after.kind() != cron::Schedule::Kind::Fields || added <= Duration(0) || next.is_zero())
    return now;
  const Instant dropped_until = std::min(now, next - added - nanoseconds(1));
  for (Instant due = before.next_after(dropped_until); !due.is_zero() && due <= now;
       due = before.next_after(due), next = after.next_after(next)) {
    if (due + added != next) return now;
  }
  return dropped_until;
}

// A job that stays disabled by its failure limit owes the times of its new schedule too.
void plan_disabled_times(model::Job job, const cron::Schedule& schedule, Instant decided_until,
                         Instant now, store::SetJobCommand* command) {
  job.disabled = false;
  job.decided_until = decided_until;
  const Instant next = model::next_activation(job, schedule, now);
  if (!next.is_zero()) model::set_time(command->mutable_next_if_enabled(), next);
}

// An imported job has results but no ledger. A result since its @after time is that time's.
Instant last_instant_of(const model::Job& job, const TimeZone& zone) {
  if (!job.last_instant.is_zero() || !job.schedule.starts_with("@after ")) return job.last_instant;
  const auto schedule = model::parse_schedule(job, zone);
  const Instant last_result = std::max(job.last_success, job.last_error);
  return schedule && last_result >= schedule->instant() ? schedule->instant() : Instant();
}

}  // namespace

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
  const bool continues = stored != nullptr && stored->has_same_schedule(*job);
  const Instant last_instant = last_instant_of(continues ? *stored : *job, zone);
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
    auto [next, decided_until] =
        before ? model::continue_after_edit(*stored, *before, *job, *schedule, now)
               : model::Continuation{model::next_activation(*job, *schedule, now)};
    if (decided_until) model::set_time(command.mutable_decided_until(), *decided_until);
    Instant decided = decided_until.value_or(Instant());
    if (stored != nullptr && (job->jitter > Duration(0) || !stored->decided_until.is_zero())) {
      if (before && command.overdue().has_first()) {
        *command.mutable_overdue() =
            find_overdue(*stored, before, find_dropped_until(*before, *schedule, next, now));
      }
      const Instant newest =
          std::max(stored->last_instant, model::get_time(command.overdue().last()));
      decided = std::max(
          decided, move_decided_time(model::to_definition(*stored), command.definition(), newest,
                                     decided_until ? Instant() : stored->decided_until, now));
      if (!next.is_zero() && next <= decided) next = schedule->next_after(decided);
    }
    if (!next.is_zero()) model::set_time(command.mutable_next(), next);
    if (job->disabled && stored != nullptr && !stored->disabled_reason.empty())
      plan_disabled_times(*job, *schedule, decided, now, &command);
  }
  command.set_calendars_revision(job->calendars_revision);
  model::set_time(command.mutable_now(), now);
  model::set_time(command.mutable_definition()->mutable_changed_at(), now);
  return command;
}

}  // namespace dkron::state
