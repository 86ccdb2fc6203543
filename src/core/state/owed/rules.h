// The apply rules of the list of owed work (owed_rows.h). They do nothing below kOwedVersion.
//
// A hook only notes what has happened, because its caller holds copies of rows. The list changes
// when the command is otherwise complete. A success of a job that owes nothing costs no row.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "backfill.pb.h"
#include "core/state/owed/owed_list.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/subject.h"

namespace dkron::state {

// apply_record.cpp
enum class OwedSource : std::uint8_t {
  Regular,
  Manual,      // It only updates an entry of its time.
  Correction,  // A late result, which says nothing about what lost servers have done.
  Adoption,    // It leaves an entry of its time as it is.
};
// Adds the entry if the job owes it. `previous` is the job's scheduled time before it, if known.
Result<void> record_undone(OwedList& list, OwedEntry entry, OwedSource source,
                           std::int64_t previous = 0);
// Adds the times for which no work is known to have started, and which were not dismissed.
Result<void> add_unstarted_times(OwedList& list, const std::vector<OwedEntry>& entries);
// The fields of the definition that give its times.
store::JobDefinition schedule_of(const store::JobDefinition& definition);

// apply_close.cpp
enum class OwedEnd : std::uint8_t {
  Finished,   // Or marked. The job then shows a success.
  Succeeded,  // In another run.
  Dismissed,
};
// The time has succeeded as a whole.
Result<void> close_owed_time(OwedList& list, std::int64_t time, OwedEnd end);
// For an entry that has been taken from the list: its jobs no longer need attention for it.
Result<void> settle_attention(OwedList& list, const OwedEntry& entry, OwedEnd end);
// The same for a pipeline run that is dismissed, or that another has taken over from.
Result<void> settle_pipeline(OwedList& list, std::int64_t id, OwedEnd end);
// The scheduled time of the failure for which the job needs attention, or 0.
Result<std::int64_t> find_failed_time(const store::Reader& reader, const store::JobState& job);

// apply_later_success.cpp
// A backfill run sets no status, but its success makes up for a failure of the same time.
Result<void> settle_backfilled_failure(Txn& txn, const EndedRun& ended);
// For a pipeline run that has succeeded. It takes over from the runs that replays of its steps have
// begun for its time, if it has done their failed work since.
Result<void> settle_outdated_replays(Txn& txn, const store::PipelineRun& run);

// apply_events.cpp
Result<void> note_opening_run(Txn& txn, const store::JobDefinition& definition,
                              store::JobState* state, store::OpenGroup* run);
Result<void> note_closed_run(Txn& txn, const EndedRun& ended);
Result<void> note_corrected_run(Txn& txn, const store::JobState& state,
                                const store::DoneCommand& result, const store::Execution& row);
Result<void> note_recorded_times(Txn& txn, std::uint64_t uid, const std::string& job,
                                 const store::LedgerRow& row);
Result<void> note_finished_pipeline(Txn& txn, const store::JobState& root, store::PipelineRun* run,
                                    bool is_correction);
// For an edit that disables or enables the job. The caller stores `state`.
Result<void> follow_disabling(Txn& txn, const store::JobDefinition& before, bool is_disabled,
                              Instant now, store::JobState* state);
// Adds the times that the job's failure limit has cost, while their schedule is still known, and
// clears `disabled_from`. The caller stores `state`.
Result<void> owe_disabled_times(Txn& txn, const store::JobDefinition& before, Instant now,
                                store::JobState* state);
// The old servers of a recovery have finished this run.
Result<void> note_reported_run(Txn& txn, const store::JobState& job,
                               const store::DoneCommand& last);

// apply_recovery.cpp
Result<void> note_recovery(Txn& txn, const store::Recovery& recovery);
// The old servers have launched this time.
Result<void> note_reported_launch(Txn& txn, std::uint64_t uid, Instant time);
// A reported result may not be the last for its time, so what it leaves undone may have run. Call
// it after the hooks have noted that result.
Result<void> doubt_reported_time(Txn& txn, std::uint64_t uid, Instant time);
// The same for a run that a restore has ended, since it went on after the snapshot.
Result<void> doubt_restored_time(Txn& txn, std::uint64_t uid, Instant time);
// If the reports are complete, the work that they lack has not run, and is plainly owed.
Result<void> clear_unreported(OwedList& list);
// The jobs that have entries.
Result<std::set<std::uint64_t>> list_owing_jobs(const store::Reader& reader);

// apply_backfills.cpp
Result<void> note_abandoned_backfill(Txn& txn, const store::Backfill& backfill);
// Lists these times of a backfill as work that may have run. They are ordered, oldest first.
Result<void> owe_backfill_times(Txn& txn, const store::Backfill& backfill,
                                std::span<const Instant> times);
Result<void> note_skipped_backfill_time(Txn& txn, const store::Backfill& backfill, Instant time);
Result<void> note_unstarted_root(Txn& txn, const store::Backfill& backfill,
                                 const store::BackfillRunCommand& command);
// Whether a backfill from a step has done its part, and has only copied failures that a user has
// dismissed.
Result<bool> has_only_dismissed_failures(const Pipeline& pipeline, std::int64_t time);

// apply_requests.cpp
Result<void> prepare_change_owed(const PrepareContext& context, store::ChangeOwedCommand* command);
Result<Outcome> apply_change_owed(Txn& txn, const store::ChangeOwedCommand& command);
// Removes and returns what the command's ranges select of the entries that its action applies to.
Result<std::vector<OwedEntry>> take_selected(OwedList& list,
                                             const store::ChangeOwedCommand& command);
// Records who has closed these entries, and returns the number of their times.
Result<std::uint64_t> record_decision(Txn& txn, const store::ChangeOwedCommand& command,
                                      const std::vector<OwedEntry>& entries);
// Closes the entries of times that may have run.
Result<void> dismiss_uncertain(Txn& txn, const store::JobState& job, Instant first, Instant last);
// Returns why the time cannot be marked, as prepare_mark_time() does.
Result<void> check_markable(const PrepareContext& context, const store::MarkTimeCommand& command);
Result<void> prepare_mark_time(const PrepareContext& context, store::MarkTimeCommand* command);
Result<Outcome> apply_mark_time(Txn& txn, const store::MarkTimeCommand& command);
// Records the author of the mark, which would otherwise be trimmed with its pipeline run.
Result<void> note_marked_step(Txn& txn, std::uint64_t uid, const store::Root& root, Instant time,
                              Instant now);

// apply_marks.cpp
Result<void> prepare_mark_owed(const PrepareContext& context, store::ChangeOwedCommand* command);
Result<Outcome> apply_mark_owed(Txn& txn, const store::ChangeOwedCommand& command);

// apply_finish.cpp
Result<Outcome> apply_finish_owed(Txn& txn, const store::FinishOwedCommand& command);

// apply_listing.cpp
Result<Outcome> apply_list_owed_times(Txn& txn, const store::ListOwedTimesCommand& command);
Result<Outcome> apply_adopt_owed(Txn& txn, const store::AdoptOwedCommand& command);

// hung_runs.cpp
Result<Outcome> apply_review_runs(Txn& txn, const store::ReviewRunsCommand& command);

}  // namespace dkron::state
