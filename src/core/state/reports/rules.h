// The apply rules of run reports, and of times that may have run.
//
// After a recovery, fenced servers and nodes report the runs that the state lacks. A reported
// launch keeps its scheduled time or its trigger from being launched again. A reported run is
// recorded as history, in its pipeline run and in the list of owed work: unless the state has it
// open, no retry, child or notification follows from it. All commands are idempotent.
#pragma once

#include "core/state/subject.h"
#include "core/state/txn.h"
#include "reports.pb.h"

namespace dkron::state {

inline constexpr ClusterVersion kReportedStepsVersion = 11;

// apply_report.cpp
Result<void> prepare_report_runs(const PrepareContext& context, store::ReportRunsCommand* command);
Result<Outcome> apply_report_runs(Txn& txn, const store::ReportRunsCommand& command);
Result<void> expect_run_reports(Txn& txn, const store::Recovery& recovery);

// apply_lost_history.cpp
Result<Outcome> apply_update_roster(Txn& txn, const store::UpdateRosterCommand& command);
// The times are `since` and `earlier_until` of store::LostHistory.
Result<void> record_lost_history(Txn& txn, const store::Recovery& recovery, Instant decided_until,
                                 Instant earlier_until);
Result<Outcome> apply_record_journals(Txn& txn, const store::RecordJournalsCommand& command);

// apply_resolution.cpp
// Call it when a report may have ended the doubt about any job's work.
Result<void> resolve_all_doubt(Txn& txn, Instant now);
Result<void> resolve_finished_pipeline(Txn& txn, const store::JobState& root,
                                       store::PipelineRun* run, bool is_correction);

// apply_backfills.cpp
Result<void> record_reported_backfill(Txn& txn, const store::ReportRunsCommand& report,
                                      const store::ReportedBackfill& reported);

// apply_results.cpp
Result<void> record_reported_run(Txn& txn, const store::ReportRunsCommand& report,
                                 const store::ReportedRun& run);

// apply_dismiss.cpp
Result<void> prepare_dismiss_times(const PrepareContext& context,
                                   store::DismissTimesCommand* command);
Result<Outcome> apply_dismiss_times(Txn& txn, const store::DismissTimesCommand& command);
Result<Outcome> apply_settle_times(Txn& txn, const store::SettleTimesCommand& command);

}  // namespace dkron::state
