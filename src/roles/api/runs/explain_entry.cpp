#include "roles/api/runs/explain_entry.h"

#include <algorithm>
#include <chrono>

#include "core/state/changes.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/reasons.h"
#include "core/state/start/need_status.h"
#include "domain/model/rows.h"

namespace dkron::api {
namespace {

using store::LedgerRow;

std::string name_blocker(const LedgerRow& row, const model::Job& job) {
  if (job.max_active_runs > 0 && !job.dependent_jobs.empty() && row.blocked_by_job().empty()) {
    return row.blocked_by() == 0 ? "an earlier pipeline run"
                                 : "pipeline run " + std::to_string(row.blocked_by());
  }
  const std::string run =
      row.blocked_by() == 0 ? "an earlier run" : "run " + std::to_string(row.blocked_by());
  return row.blocked_by_job().empty() ? run : run + " of job " + row.blocked_by_job();
}

std::string explain_launched(const LedgerRow& row, const model::Job& job) {
  const std::string text = "It was launched as run " + std::to_string(row.group());
  if (row.reason() == LedgerRow::LOST)
    return text + ", because its first run was lost before it started.";
  if (row.reason() == LedgerRow::QUEUED)
    return text + " after " + name_blocker(row, job) + " finished.";
  if (row.reason() == LedgerRow::AWAITING_NEEDS) {
    return text + ", " + format_duration(lateness_of(row)) + " late, after waiting for job " +
           row.need().need().job() + ".";
  }
  if (row.outcome() != LedgerRow::LATE) return text + ".";
  return text + ", " + format_duration(lateness_of(row)) + " late.";
}

std::string explain_paused(const LedgerEntry& entry, Instant at,
                           const store::SchedulerState& scheduler) {
  if (entry.is_pending) {
    return "It has not run because the scheduler has been paused " +
           state::describe(scheduler.pause()) + ". `dkron scheduler resume` decides its outcome.";
  }
  // A resume that skips also covers the times that were already due when the pause began.
  const auto pause = std::ranges::find_if(scheduler.past(), [at](const auto& past) {
    return at <= model::get_time(past.until()) &&
           (past.skips_missed() || at >= model::get_time(past.since()));
  });
  const bool is_known = pause != scheduler.past().end();
  const std::string cause =
      "because the scheduler was paused" + (is_known ? " " + state::describe(*pause) : "");
  if (entry.has_run())
    return "It was launched late as run " + std::to_string(entry.row.group()) + " " + cause + ".";
  if (!is_known) return "It did not run " + cause + ".";
  return "It did not run " + cause +
         (pause->skips_missed() ? ", and was resumed with --missed=skip."
                                : ", and the job's missed-run policy did not make up for it.");
}

// For a run that was already waiting when a pause began, and then passed its deadline.
std::string explain_pause_in_wait(const LedgerRow& row, const store::SchedulerState& scheduler) {
  if (!state::is_past_deadline(row.reason())) return "";
  const Instant end = model::get_time(row.recorded_at()) + Duration(row.wait().length_ns());
  const auto began_in_wait = [&row, end](const store::SchedulerPause& pause) {
    const Instant since = model::get_time(pause.since());
    return model::get_time(row.last()) < since && since < end;
  };
  const auto past = std::ranges::find_if(scheduler.past(), began_in_wait);
  const store::SchedulerPause& pause = past != scheduler.past().end() ? *past : scheduler.pause();
  return began_in_wait(pause) ? " The scheduler was paused " + state::describe(pause) + "." : "";
}

}  // namespace

std::string explain_reason(LedgerRow::Reason reason) {
  const state::ReasonRow& row = state::reason_row(reason);
  return std::string(row.sentence).append(row.advice.empty() ? "." : ". ").append(row.advice);
}

std::string explain_waiting(const WaitingRun& run) {
  return "has been waiting for " + state::awaited_text(run.reason, run.pool) + " since " +
         format_rfc3339(run.since.floor_seconds()) + ".";
}

std::string explain_entry(const LedgerEntry& entry, const model::Job& job, Instant at,
                          const store::SchedulerState& scheduler,
                          const std::optional<std::string>& advice) {
  const LedgerRow& row = entry.row;
  if (entry.awaits_first_slot())
    return "Run " + std::to_string(row.group()) + " " + explain_waiting(*entry.waiting);
  if (row.reason() == LedgerRow::PAUSED) return explain_paused(entry, at, scheduler);
  if (entry.is_pending && row.reason() == LedgerRow::OVERLOAD)
    return "It has not been launched yet, and the scheduler is behind: due jobs are waiting for "
           "capacity or for catch-up-rate.";
  if (entry.is_pending && row.reason() == LedgerRow::ACTIVE_RUNS)
    return "It is waiting for an earlier run to finish, because of the job's max_active_runs.";
  if (entry.is_pending) return "It is waiting for a node that matches the job.";
  if (entry.has_run()) return explain_launched(row, job);
  if (row.reason() == LedgerRow::AWAITING_NEEDS)
    return row.blocked_by_job().empty()
               ? "It has waited for its needs, and is now waiting for its turn."
               : "It is waiting for job " + row.need().need().job() + ", which it needs.";
  if (row.reason() == LedgerRow::NEEDS_UNMET)
    return "It was skipped " + state::describe_skip_for_need(row.need()) + advice.value_or("");
  if (row.reason() == LedgerRow::QUEUED && row.has_no_start() && row.blocked_by() == 0) {
    return std::string("It is waiting to be launched again") +
           (scheduler.has_pause() ? " when the paused scheduler is resumed." : ".");
  }
  if (is_uncertain(entry)) {
    return std::string(
               row.reason() == LedgerRow::FAILOVER
                   ? "It may have run on servers that a recovery or a takeover has replaced."
                   : "It may have run before the cluster was restored or recovered with "
                     "data from before that time.") +
           (advice ? " It is not started again unless you backfill it or run the job." : "");
  }
  if (row.reason() == LedgerRow::QUEUED) {
    return "It is waiting for " + name_blocker(row, job) + " to finish" +
           (scheduler.has_pause() ? ", and for the paused scheduler to be resumed." : ".");
  }
  if (row.reason() == LedgerRow::BLOCKED) {
    return "It was blocked by job " + row.blocked_by_job() +
           ", which failed or did not run. See `dkron pipeline show " + job.name + "`.";
  }
  if (row.reason() == LedgerRow::SUPERSEDED && row.has_no_start())
    return "It was not launched again, because a later scheduled time had come first.";
  const std::string reason = advice ? explain_reason(row.reason())
                                    : std::string(state::reason_row(row.reason()).sentence) + ".";
  return "It did not run because " + reason + explain_pause_in_wait(row, scheduler);
}

bool is_uncertain(const LedgerEntry& entry) {
  return !entry.is_backfill && !entry.has_run() && state::may_have_run(entry.row.reason());
}

// Of a queued or recalled run, only the group has the time of the launch.
Duration lateness_of(const LedgerRow& row) {
  const Instant launched_at = row.has_recorded_at() && row.blocked_by() == 0 &&
                                      row.reason() != LedgerRow::QUEUED && !row.has_need()
                                  ? model::get_time(row.recorded_at())
                                  : Instant::from_unix_nanos(row.group());
  const Duration delay =
      launched_at + Duration(row.wait().length_ns()) - model::get_time(row.first());
  return std::chrono::floor<milliseconds>(std::max(delay, Duration(0)));
}

void hide_need(const auth::Principal& caller, store::NeedStatus* status) {
  if (auth::may(caller, auth::Capability::Read, status->need().job())) return;
  store::NeedStatus hidden;
  *hidden.mutable_need() = status->need();
  hidden.set_state(store::NeedStatus::UNKNOWN);
  *status = hidden;
}

void hide_blocker(const auth::Principal& caller, LedgerRow* row) {
  if (row->has_need()) hide_need(caller, row->mutable_need());
  if (!row->blocked_by_job().empty() &&
      !auth::may(caller, auth::Capability::Read, row->blocked_by_job()))
    row->set_blocked_by_job("(hidden)");
}

}  // namespace dkron::api
