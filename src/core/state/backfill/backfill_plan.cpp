#include "core/state/backfill/backfill_plan.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/backfill/past_days.h"
#include "core/state/changes.h"
#include "core/state/definitions/job_rows.h"
#include "core/state/definitions/job_versions.h"
#include "core/state/reasons.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/run_history.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/error_detail.h"
#include "lib/base/try.h"
#include "lib/cron/following.h"

namespace dkron::state {
namespace {

using model::get_time;

std::string times_text(std::size_t count) {
  return std::to_string(count) + (count == 1 ? " time" : " times");
}

bool is_one_off(const model::Job& job) {
  const auto schedule = model::parse_schedule(job, TimeZone::utc());
  return schedule && (schedule->kind() == cron::Schedule::Kind::At ||
                      schedule->kind() == cron::Schedule::Kind::After);
}

Result<void> check_backfill_request(const model::Job& job, const store::BackfillRequest& request) {
  if (job.is_child())
    return invalid("job " + job.name + " runs after its parent and has no scheduled times");
  if (job.ephemeral && !is_one_off(job)) {
    return invalid("job " + job.name +
                   " is ephemeral and would be deleted after the first run; use `dkron job run`");
  }
  if (request.parallel() < 1 || request.parallel() > kBackfillParallelLimit)
    return invalid("parallel must be between 1 and " + std::to_string(kBackfillParallelLimit));
  if (get_time(request.from()) < Instant::from_unix(1))
    return invalid("from must be later than 1970-01-01T00:00:00Z");
  if (get_time(request.to()) < get_time(request.from())) return invalid("to is before from");
  return {};
}

Result<void> check_first_step(const store::Reader& reader, const model::Job& job,
                              const store::BackfillRequest& request) {
  if (request.from_step().empty()) return {};
  if (!request.include_dependents() || request.missed_only())
    return invalid("from_step needs include_dependents, and cannot be used with missed_only");
  DK_ASSIGN(const auto above, with_ancestors(reader, {request.from_step()}));
  if (request.from_step() != job.name && above.contains(job.name)) return {};
  return invalid("from_step must name a job below job " + job.name);
}

struct TimeRange {
  Instant first;
  Instant last;
};

// A range selects times as the schedule names them, so it moves with the jitter. Bounds that are
// copied from the ledger include the jitter already.
TimeRange delayed_range(const cron::Schedule& schedule, Instant from, Instant to) {
  if (schedule.kind() != cron::Schedule::Kind::Fields) return {from, to};
  const Duration delay = schedule.delay();
  const auto is_scheduled = [&schedule](Instant time) {
    return schedule.next_after(time - nanoseconds(1)) == time;
  };
  if (!is_scheduled(from) || is_scheduled(from + delay)) return {from + delay, to + delay};
  return {from, is_scheduled(to) ? to : to + delay};
}

Result<std::vector<Instant>> list_times(const model::Job& job, const cron::Schedule& schedule,
                                        const store::BackfillRequest& request, Instant now) {
  const Instant to = get_time(request.to());
  const TimeRange range = delayed_range(schedule, get_time(request.from()), to);
  const Duration delay = range.last - to;
  std::vector<Instant> times;
  for (Instant time = first_time_from(range.first, job, schedule);
       !time.is_zero() && time <= range.last; time = cron::following(schedule, time)) {
    if (time - delay > now) {
      return invalid("the range includes " + format_rfc3339(time - delay) +
                     ", which is in the future; a backfill runs only past times");
    }
    if (times.size() == kBackfillTimesLimit) {
      return fail(ErrorCode::InvalidArgument,
                  "the range has more than " + std::to_string(kBackfillTimesLimit) +
                      " scheduled times, which is the limit for one backfill; end it at " +
                      format_rfc3339(times.back() - delay) + " or earlier",
                  ErrorDetail::TooManyTimes);
    }
    times.push_back(time);
  }
  return times;
}

void leave_out_undecided(const model::Job& job, Instant now, BackfillPlan* plan) {
  const auto first = std::ranges::find_if(plan->times, [&](Instant time) {
    return time > now || (!job.next.is_zero() && time >= job.next);
  });
  if (first == plan->times.end()) return;
  plan->warnings.push_back(
      "left out " + times_text(static_cast<std::size_t>(plan->times.end() - first)) + " from " +
      format_rfc3339(*first) + " on, which the scheduler may still run");
  plan->times.erase(first, plan->times.end());
}

void warn_about_period(const model::Job& job, BackfillPlan* plan) {
  const auto outside = std::ranges::count_if(plan->times, [&job](Instant time) {
    return time < job.starts_at || (!job.expires_at.is_zero() && time > job.expires_at);
  });
  if (outside == 0) return;
  plan->warnings.push_back("the range includes " + times_text(static_cast<std::size_t>(outside)) +
                           " before starts_at or after expires_at, which only a backfill runs");
}

// A queued or waiting time still gets its run, and the job itself excludes those outside its
// period.
bool is_left_to_scheduler(const store::LedgerRow& row) {
  return row.group() == 0 && has_trait(row.reason(), kStillWaits | kOutsidePeriod);
}

// A disabled job gets no ledger rows, but its history shows when it was disabled. A job that was
// created disabled does not count: during a migration, another cluster runs it.
bool was_disabled_at(Instant time, const model::Job& job, const std::vector<JobVersion>& versions) {
  auto version = std::ranges::find_if(
      versions, [time](const JobVersion& one) { return one.changed_at < time; });
  if (version == versions.end() || !version->job.disabled || version->changed_at.is_zero() ||
      !version->job.has_same_schedule(job) || version->job.timezone != job.timezone)
    return false;
  return std::any_of(version, versions.end(),
                     [](const JobVersion& one) { return !one.job.disabled; });
}

// A time is done only if its work started. One without a record, with a lost run or from before a
// restore may have run, so it does not count as missed.
Result<void> keep_missed_times(const store::Reader& reader, const model::Job& job,
                               bool includes_uncertain, BackfillPlan* plan) {
  const std::uint64_t uid = job.uid;
  DK_ASSIGN(const auto versions, list_versions(reader, job.name));
  DK_ASSIGN(const auto ledger, list_ledger(reader, uid, 0, UINT64_MAX));
  DK_ASSIGN(auto work_by_time, read_work(reader, uid));
  DK_ASSIGN(const auto notes, read_ledger_notes(reader, uid));
  DK_ASSIGN(const Instant lost_until, find_lost_history_end(reader));
  DK_ASSIGN(const auto reported_from, find_reports_start(reader, uid));
  std::size_t unrecorded = 0;
  auto row = ledger.rows.rbegin();
  std::vector<Instant> missed;
  for (const Instant time : plan->times) {
    while (row != ledger.rows.rend() && get_time(row->last()) < time) ++row;
    const bool has_row = row != ledger.rows.rend() && time >= get_time(row->first());
    const Work work = std::max(work_by_time[time], has_row ? work_of(*row) : Work::NotStarted);
    if (work == Work::Started || (has_row && is_left_to_scheduler(*row))) continue;
    // A dismissal also stands if the lost run has since turned out not to have started.
    const bool was_in_doubt = work == Work::Unknown || (has_row && row->has_no_start());
    if (was_in_doubt && find_dismissal(notes, time, time) != nullptr) continue;
    if ((work == Work::Unknown && !includes_uncertain) ||
        (!has_row && !was_disabled_at(time, job, versions))) {
      ++unrecorded;
      continue;
    }
    missed.push_back(time);
    if (work == Work::Unknown) {
      plan->uncertain_times.insert(time);
    } else if (time <= lost_until && !(reported_from && time > *reported_from)) {
      ++plan->unconfirmed;
    }
  }
  plan->times = std::move(missed);
  if (plan->unconfirmed > 0)
    plan->warnings.push_back("the old servers may have run " + times_text(plan->unconfirmed) +
                             " from before a recovery or a restore; check the job's work first");
  if (unrecorded == 0) return {};
  plan->warnings.push_back(
      "left out " + times_text(unrecorded) +
      " that may have run: the job did not exist or had another schedule, the "
      "ledger's rows have expired, a run was lost, or the cluster was restored or failed over");
  return {};
}

}  // namespace

Instant first_time_from(Instant from, const model::Job& job, const cron::Schedule& schedule) {
  using enum cron::Schedule::Kind;
  if (schedule.kind() == At || schedule.kind() == After)
    return schedule.instant() >= from ? schedule.instant() : Instant();
  if (schedule.kind() != Every) return schedule.next_after(from - nanoseconds(1));
  const Instant known = job.next.is_zero() ? job.last_instant : job.next;
  if (known.is_zero()) return from;
  const Duration offset = (known - from) % schedule.interval();
  return from + (offset < Duration(0) ? offset + schedule.interval() : offset);
}

Result<std::map<Instant, Work>> read_work(const store::Reader& reader, std::uint64_t uid) {
  DK_ASSIGN(const auto backfilled, list_backfilled_runs(reader, uid));
  DK_ASSIGN(const auto runs, list_runs(reader, uid));
  std::map<Instant, Work> work;
  for (const auto& [time, run] : backfilled) work[time] = work_of(run);
  for (const RunRecord& run : runs) {
    Work& known = work[run.scheduled_at.is_zero() ? run.repeated_time : run.scheduled_at];
    known = std::max(known, run.work);
  }
  DK_ASSIGN(const auto reported, list_reported_times(reader, uid));
  for (const auto& [time, run] : reported)
    work[time] = std::max(work[time], run.is_uncertain() ? Work::Unknown : Work::Started);
  DK_ASSIGN(const auto claimed, list_claimed_times(reader, uid));
  for (const Instant time : claimed) work[time] = Work::Started;
  return work;
}

Result<BackfillPlan> plan_backfill(const store::Reader& reader, const model::Job& job,
                                   const store::BackfillRequest& request,
                                   const TimeZone& server_zone, Instant now) {
  DK_TRY(check_backfill_request(job, request));
  DK_TRY(check_first_step(reader, job, request));
  const Instant from = get_time(request.from());
  if (from > now) return invalid("from is in the future; a backfill runs only past times");
  model::Job in_the_past = job;
  DK_TRY(read_past_days(reader, from, std::min(get_time(request.to()), now), &in_the_past));
  const auto schedule = model::parse_schedule(in_the_past, server_zone);
  if (!schedule) return invalid(schedule.error().message);
  if (schedule->kind() == cron::Schedule::Kind::Manually)
    return invalid("job " + job.name + " has no scheduled times; use `dkron job run`");
  DK_ASSIGN(auto times, list_times(job, *schedule, request, now));
  BackfillPlan plan{std::move(times), {}};
  leave_out_undecided(job, now, &plan);
  if (request.missed_only()) {
    DK_TRY(keep_missed_times(reader, job, request.include_may_have_run(), &plan));
  }
  warn_about_period(job, &plan);
  if (!job.needs.empty())
    plan.warnings.emplace_back(
        "each time waits for the jobs that this one needs, and is skipped after max_wait");
  if (request.parallel() > 1 && job.concurrency != "allow") {
    plan.warnings.push_back("the job's concurrency is " + job.concurrency +
                            ", so the backfill runs one time after another");
  }
  return plan;
}

Result<void> check_backfill_has_no_steps(const model::Job& job) {
  if (job.dependent_jobs.empty()) return {};
  return invalid("job " + job.name +
                 " has dependent jobs. Add --include-dependents to run them for each time too, or "
                 "--job-only to leave them out (include_dependents: true or false in the API)");
}

}  // namespace dkron::state
