#include "core/state/backfill/lost_times.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/backfill/rules.h"
#include "core/state/definitions/max_wait.h"
#include "core/state/definitions/node_wait.h"
#include "core/state/runs/gaps.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/run_history.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

using store::LedgerRow;

// `row` is a ledger row or a backfilled run. Returns whether its run is now known not to have
// started.
template <class Row>
bool update_mark(const StartReport& report, Row* row) {
  const std::uint32_t lost = row->no_start().lost_attempts();
  if (report.has_started) row->clear_no_start();
  if (report.has_started || lost == 0) return false;
  row->mutable_no_start()->set_lost_attempts(lost - 1);
  return lost == 1;
}

Result<bool> is_dismissed_time(Txn& txn, std::uint64_t uid, Instant time) {
  constexpr ClusterVersion kDismissedRestartVersion = 11;
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto notes, read_ledger_notes(txn.batch(), uid));
  return version >= kDismissedRestartVersion && find_dismissal(notes, time, time) != nullptr;
}

// Whether a user has dismissed the time, or a backfill, a resume or a replay has run it, may have
// run it, or is about to.
Result<bool> is_taken_care_of(Txn& txn, std::uint64_t uid, Instant time) {
  DK_ASSIGN(const bool is_dismissed, is_dismissed_time(txn, uid, time));
  if (is_dismissed) return true;
  DK_ASSIGN(const auto backfilled,
            txn.find<store::BackfilledRun>(store::keys::backfilled(uid, time)));
  if (backfilled && (work_of(*backfilled) != Work::NotStarted || !backfilled->has_no_start()))
    return true;
  DK_ASSIGN(const bool is_pending, is_pending_in_backfill(txn.batch(), uid, time));
  DK_ASSIGN(const auto resumed, txn.read<store::PipelineTime>(pipeline_time_key(uid, time)));
  if (is_pending || resumed.is_claimed()) return true;
  DK_ASSIGN(const auto runs, list_runs(txn.batch(), uid, time.unix_nanos()));
  return std::ranges::any_of(runs, [time](const RunRecord& run) {
    return run.repeated_time == time && run.work != Work::NotStarted;
  });
}

// Whether a later time has been launched, or with `includes_waiting`, is queued or due.
Result<bool> has_later_time(Txn& txn, const store::JobState& state, Instant time, Instant now,
                            bool includes_waiting) {
  bool is_found = includes_waiting && state.has_next() && model::get_time(state.next()) <= now;
  DK_TRY(scan_rows<LedgerRow>(
      txn.batch(), store::keys::ledger_of(state.uid()), store::keys::ledger(state.uid(), time),
      [&](std::string_view, const LedgerRow& row) {
        is_found |= row.group() != 0 || (includes_waiting && row.reason() == LedgerRow::QUEUED);
        return !is_found;
      }));
  return is_found;
}

// NONE if the job's missed-run policy allows a run for the time now. With `is_in_time`, the start
// rules have already accepted its delay.
Result<LedgerRow::Reason> ask_missed_run_policy(Txn& txn, const store::JobDefinition& definition,
                                                const store::JobState& state, Instant time,
                                                Instant now, bool is_in_time = false) {
  const JobFacts job = facts_of(definition, state);
  const Duration default_window =
      std::max<Duration>(model::default_window_of(definition), node_wait_of(definition));
  if (!(is_in_time && job.max_delay) &&
      now - time > job.max_delay.value_or(default_window + longest_wait_of(definition)))
    return job.skips_missed ? LedgerRow::POLICY_SKIP : LedgerRow::OUTSIDE_WINDOW;
  // With `replace`, the old time would cancel the run of a newer one. `queue` keeps times in order.
  const bool runs_all = definition.missed_runs().policy() == store::MissedRuns::ALL &&
                        job.concurrency != Concurrency::Replace;
  if (runs_all && job.concurrency != Concurrency::Queue) return LedgerRow::NONE;
  DK_ASSIGN(const bool is_superseded, has_later_time(txn, state, time, now, !runs_all));
  return is_superseded ? LedgerRow::SUPERSEDED : LedgerRow::NONE;
}

// The caller stores `row`, whose run never started.
Result<void> restart_or_miss(Txn& txn, const StartReport& report, LedgerRow* row) {
  DK_ASSIGN(auto job, txn.find_job(report.uid));
  DK_ASSIGN(const bool is_unwanted, is_taken_care_of(txn, report.uid, report.time));
  // Only once: a node that loses every run would otherwise cause restarts until the window ends.
  const bool was_restarted = row->reason() == LedgerRow::LOST;
  if (!job || is_unwanted || was_restarted || row->no_start().is_canceled()) return {};
  auto& [definition, state] = *job;
  DK_ASSIGN(auto reason, ask_missed_run_policy(txn, definition, state, report.time, report.now));
  if (report.schedule_revision != definition.schedule_revision()) reason = LedgerRow::EDITED;
  row->clear_group();
  row->clear_wait();
  row->clear_blocked_by();
  row->clear_blocked_by_job();
  row->clear_recorded_at();  // The new run's group will say how late it is.
  if (reason == LedgerRow::NONE) {
    row->set_outcome(LedgerRow::SKIPPED);
    row->set_reason(LedgerRow::QUEUED);
    return open_turn_for(txn, *job, report.time);
  }
  row->set_outcome(LedgerRow::MISSED);
  row->set_reason(reason);
  if (reason != LedgerRow::EDITED) remember_missed(row->last(), &state);
  txn.put_state(definition, &state);
  txn.publish(InstantsSkipped{report.uid, state.name(), reason, 1, report.time, report.time});
  return call_hooks(&Hooks::times_recorded, txn, report.uid, state.name(), *row);
}

}  // namespace

Result<void> settle_lost_time(Txn& txn, const StartReport& report) {
  if (report.time.is_zero()) return {};
  if (report.has_started)
    DK_TRY(leave_out_of_catch_up(
        txn, report.uid, {report.time, report.time, "its run has been reported", report.now}));
  const std::string backfilled_key = store::keys::backfilled(report.uid, report.time);
  DK_ASSIGN(auto backfilled, txn.find<store::BackfilledRun>(backfilled_key));
  if (backfilled && backfilled->group() == report.group) {
    update_mark(report, &*backfilled);
    txn.put(backfilled_key, *backfilled);
  }
  const std::string key = store::keys::ledger(report.uid, report.time);
  DK_ASSIGN(auto row, txn.find<LedgerRow>(key));
  if (!row || row->group() != report.group) return {};
  if (update_mark(report, &*row)) DK_TRY(restart_or_miss(txn, report, &*row));
  note_edited_row(txn, report.uid, *row);
  txn.put(key, *row);
  return {};
}

Result<void> review_restart(Txn& txn, const store::JobDefinition& definition,
                            const store::JobState& state, const StartRequest& request,
                            Verdict* verdict) {
  DK_ASSERT(request.kind == RunKind::Queued);
  if (!verdict->starts() && verdict->action != Verdict::Action::Queue) return {};
  DK_ASSIGN(const auto row, txn.read<LedgerRow>(store::keys::ledger(state.uid(), request.time)));
  if (!row.has_no_start()) return {};
  // From this version, a wait behind another run does not count, as for any queued time.
  constexpr ClusterVersion kExcusedRestartVersion = 11;
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(auto reason, ask_missed_run_policy(txn, definition, state, request.time, request.now,
                                               version >= kExcusedRestartVersion));
  DK_ASSIGN(const bool is_unwanted, is_taken_care_of(txn, state.uid(), request.time));
  if (is_unwanted) reason = LedgerRow::LOST;
  if (reason != LedgerRow::NONE) *verdict = {Verdict::Action::Skip, reason};
  return {};
}

Result<Outcome> check_not_restarted(Txn& txn, const store::StartBackfillCommand& command) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  const store::BackfillRequest& request = command.request();
  if (version < kUnstartedRunsVersion || !request.missed_only()) return Outcome{};
  const std::vector<Instant> times = decode_times(command.times());
  DK_ASSIGN(const auto claimed, list_claimed_times(txn.batch(), command.uid()));
  bool is_outdated =
      std::ranges::any_of(times, [&claimed](Instant time) { return claimed.contains(time); });
  DK_ASSIGN(const auto backfilled, list_backfilled_runs(txn.batch(), command.uid()));
  for (const auto& [time, run] : backfilled) {
    is_outdated |= run.finishes_owed() && work_of(run) == Work::Started &&
                   std::ranges::binary_search(times, time);
  }
  if (!is_outdated && request.include_may_have_run())
    DK_TRY(scan_prefix<LedgerRow>(
        txn.batch(), store::keys::ledger_of(command.uid()),
        [&](std::string_view, const LedgerRow& row) {
          const bool is_restarting = row.group() == 0 && row.reason() == LedgerRow::QUEUED;
          is_outdated = (is_restarting || work_of(row) == Work::Started) &&
                        std::ranges::binary_search(times, model::get_time(row.last()));
          return !is_outdated;
        }));
  if (!is_outdated) return Outcome{};
  return refuse(ErrorCode::Conflict, "a time of the backfill has just been started; try again");
}

}  // namespace dkron::state
