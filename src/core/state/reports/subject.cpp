// The descriptor of run reports, and of times that may have run.
#include "core/state/cluster/run_reports.h"
#include "core/state/reasons.h"
#include "core/state/reports/rules.h"
#include "core/state/reports/settled_work.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/no_start.h"
#include "core/state/start/doubt.h"
#include "core/state/subject_builder.h"

namespace dkron::state {
namespace {

bool is_reported_time_row(std::string_view key, std::string_view value) {
  return is_timed_row_of<store::ReportedTime>(key.substr(store::keys::kKindBytes), value);
}

bool is_uncertain_times_row(std::string_view key, std::string_view value) {
  store::UncertainTimes row;
  return parse_into(value, &row) && key == note_key(kUncertainTimesRows, row.uid());
}

Result<void> note_lost_run(Txn& txn, const EndedRun& ended) {
  const auto mark = no_start_of(ended.run);
  if (!mark || mark->lost_attempts() == 0 || !ended.run.has_scheduled_at()) return {};
  return note_uncertain_times(txn, ended.run.uid(), ended.run.scheduled_at());
}

Result<void> note_lost_record(Txn& txn, std::uint64_t uid, const std::string&,
                              const store::LedgerRow& row) {
  return may_have_run(row.reason()) ? note_uncertain_times(txn, uid, row.first()) : Result<void>();
}

Result<void> check_reported_times(InvariantCheck& check, const FoundJob& job) {
  if (check.checked_index != 0 && job.state.version() <= check.checked_index) return {};
  DK_ASSIGN(const auto mark, find_message<store::UncertainTimes>(
                                 check.reader, note_key(kUncertainTimesRows, job.state.uid())));
  check.expect(!mark || mark->uid() == job.state.uid(), "its uncertain times name another job");
  DK_ASSIGN(const auto notes, read_ledger_notes(check.reader, job.state.uid()));
  return check.expect_rows(note_key(kReportedTimeRows, job.state.uid()), notes.reported_times(),
                           "reported times");
}

}  // namespace

Subject reports_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_report_runs, prepare_report_runs>(
          Kind::ReportRuns, "ReportRuns", kRunReportsVersion, Origin::Cluster,
          [](auto&, auto& c) { return "runs reported by " + c.reporter(); }),
      command_row<apply_dismiss_times, prepare_dismiss_times>(
          Kind::DismissTimes, "DismissTimes", kRunReportsVersion, Origin::User,
          [](auto& teller, auto& c) {
            return "times of " + teller.job(c.name()) + " that may have run dismissed";
          }),
      command_row<apply_settle_times>(
          Kind::SettleTimes, "SettleTimes", kRunReportsVersion, Origin::Cluster,
          [](auto&, auto&) { return "times that may have run recorded as decided"; }),
      command_row<apply_update_roster>(Kind::UpdateRoster, "UpdateRoster", kSafeDefaultsVersion,
                                       Origin::Cluster,
                                       [](auto&, auto&) { return "tags of nodes recorded"; }),
      command_row<apply_record_journals>(
          Kind::RecordJournals, "RecordJournals", kSafeDefaultsVersion, Origin::Cluster,
          [](auto&, auto&) { return "journals of nodes recorded as reported"; }),
  };
  subject.rows = {
      {.prefix = kRunReportsKey, .restore = Restore::NotArchived},
      {.prefix = kReportedNodeRows, .restore = Restore::NotArchived},
      {.prefix = kRosterRows, .restore = Restore::NotArchived},
      {.prefix = kUnreportedRows, .restore = Restore::NotArchived},
      {.prefix = kReportedTimeRows, .is_readable = is_reported_time_row, .owner = Owner::Job},
      {.prefix = kLedgerNotesRows,
       .is_readable = is_row_of<store::LedgerNotes, kLedgerNotesRows.size() + 8>,
       .owner = Owner::JobOnce},
      {.prefix = kUncertainTimesRows,
       .is_readable = is_uncertain_times_row,
       .owner = Owner::JobOnce},
  };
  subject.hooks = {.run_recalled = find_settled_work,
                   .run_closed = note_lost_run,
                   .times_recorded = note_lost_record,
                   .pipeline_finished = resolve_finished_pipeline,
                   .cluster_recovered = expect_run_reports};
  subject.check_job = check_reported_times;
  return subject;
}

}  // namespace dkron::state
