// The apply rules of runs: launches, admission, results and the ledger.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/state/start/rivals.h"
#include "core/state/txn.h"
#include "history.pb.h"

namespace dkron::state {

// apply_admission.cpp
// `ticket` is its place, from kStartRulesVersion on; see ticket_of().
Result<void> wait_for_turn(Txn& txn, const store::OpenGroup& run, std::uint64_t ticket,
                           Instant queued_at, store::JobState* state);
// Has the leader start a time whose ledger row is queued, without the job's place in the queue.
Result<void> open_turn_for(Txn& txn, const FoundJob& job, Instant time);
void stop_waiting(store::JobState* state);
// Whether the job's queued run waits for something that the others of its key need not wait for.
Result<bool> is_passed_in_queue(Txn& txn, const store::JobDefinition& definition,
                                const store::JobState& state);
Result<void> give_turns(Txn& txn, const store::JobDefinition& definition, store::JobState* state);
Result<void> give_turns(Txn& txn, std::vector<FoundJob> rivals, store::JobState* held);
Result<Outcome> move_to_key(Txn& txn, std::uint64_t uid, const std::string& before,
                            const std::string& after);

// apply_cancel.cpp
Result<Outcome> apply_cancel_runs(Txn& txn, const store::CancelRunsCommand& command);
Result<void> replace_runs(Txn& txn, const store::JobDefinition& definition, store::JobState* state);
Result<void> cancel_targets(Txn& txn, const store::CancelRunsCommand& command,
                            const std::string& job_name, store::OpenGroup* group);

// apply_deleted_runs.cpp
// The job's open runs; none below cluster version 4.
Result<std::vector<store::OpenGroup>> groups_to_outlive(Txn& txn, const store::JobState& state);
Result<void> mark_runs_outdated(Txn& txn, const store::JobState& state);
// Stores and returns the open attempts of a job that is about to be erased.
Result<store::DeletedRuns> list_deleted_runs(Txn& txn, const FoundJob& job);
Result<void> replace_deleted_runs(Txn& txn, const store::JobDefinition& definition);
// False when the attempt is not listed.
Result<bool> end_deleted_run(Txn& txn, const store::DoneCommand& command);

// apply_done.cpp
// The result of a target's current attempt, when its real one is unknown.
store::DoneCommand lost_result(const store::OpenGroup& group, const store::Target& target,
                               const std::string& output, Instant now);
// The record of a finished attempt. `group` is null if its run has finished.
store::Execution execution_row(const store::DoneCommand& command, const std::string& job_name,
                               const store::OpenGroup* group);
// An attempt without a start gets its end as one, which is part of its ID. This keeps that apart
// from the IDs of the job's other attempts that end at the same time.
Result<void> make_start_unique(Txn& txn, const store::DoneCommand& command,
                               const store::JobState& state, store::Execution* row);
// Whether no attempt is open and no retry is pending.
bool is_complete(const store::OpenGroup& group);
// A replaced run and a backfill run say nothing about how the job is doing now, so they set no
// status. A reopened run has already done so.
bool speaks_for_job(const store::OpenGroup& group);
// Of the job's run that the current command ends.
Instant end_time(Txn& txn, const store::JobState& state);
// For a command that can end a run without storing a new result.
Result<void> set_end_time(Txn& txn, Instant now);
Result<Outcome> apply_done(Txn& txn, const store::DoneCommand& command);
// Records the result of the target's attempt. A target that is already final gets no retry.
Result<Outcome> finish_attempt(Txn& txn, const store::DoneCommand& command,
                               const store::JobDefinition& definition, store::OpenGroup* group,
                               store::Target* target, store::JobState* state);
Result<Outcome> keep_or_complete(Txn& txn, const store::JobDefinition& definition,
                                 const store::OpenGroup& group, store::JobState* state);
Result<void> store_result(Txn& txn, const store::DoneCommand& command, const store::Execution& row,
                          store::JobState* state);
// Stores the execution without counting it.
Result<void> put_execution(Txn& txn, const store::DoneCommand& command, const store::Execution& row,
                           store::JobState* state);
Result<void> record_without_node(Txn& txn, store::OpenGroup group, const store::Time& now,
                                 const store::JobDefinition& definition,
                                 store::LedgerRow::Reason reason, const std::string& why,
                                 store::JobState* state);
// Ends the run without starting its children.
Result<void> close_group(Txn& txn, const store::JobDefinition& definition,
                         const store::OpenGroup& group, store::JobState* state);
Result<void> trim_executions(Txn& txn, const store::DoneCommand& newest,
                             const store::JobDefinition& definition, store::JobState* state,
                             bool is_backfill);

// apply_failures.cpp
// Or by a newer run that replaces it, but not by max_run_time.
bool is_canceled_by_user(const store::OpenGroup& group);
// Call these before the job's state is written.
void count_run(Txn& txn, const store::JobDefinition& definition, const store::OpenGroup& group,
               bool has_succeeded, store::JobState* state);
void count_success(const store::JobDefinition& definition, store::JobState* state);
void adopt_failure_options(const store::JobDefinition& before, const store::JobDefinition& after,
                           Instant now, store::JobState* state);
// Runs when a command is otherwise complete.
Result<void> disable_failing_jobs(Txn& txn);
Result<Outcome> apply_success_overdue(Txn& txn, const store::SuccessOverdueCommand& command);
Result<Outcome> apply_mark_node_wait(Txn& txn, const store::MarkNodeWaitCommand& command);

// apply_launch.cpp
// Another target of the run may have used the attempt's number on its node.
Result<void> skip_used_attempts(Txn& txn, const store::OpenGroup& group, store::Target* target);
void add_defaults(const store::JobDefinition& definition, store::OpenGroup* group);
// Whether the job's ledger takes the rows of add_skipped_child(). That of a job with a schedule
// must stay in the order of its times, and in that of any root, a row would count as a scheduled
// time.
Result<bool> records_skipped_steps(Txn& txn, const store::JobState& state);
// Records why a dependent job did not run at `time`.
Result<void> add_skipped_child(Txn& txn, Instant time, const store::Time& now,
                               store::LedgerRow::Reason reason, const Holder& holder,
                               store::JobState* state);
Result<Outcome> apply_launch(Txn& txn, const store::LaunchCommand& command);
Result<Outcome> apply_miss(Txn& txn, const store::MissCommand& command);
Result<Outcome> apply_manual_run(Txn& txn, const store::ManualRunCommand& command);
Result<Outcome> apply_retry(Txn& txn, const store::RetryCommand& command);
Result<Outcome> apply_started(Txn& txn, const store::StartedCommand& command);
Result<Outcome> apply_too_long(Txn& txn, const store::TooLongCommand& command);

// apply_ledger.cpp
// `may_extend`: false saves a seek if the newest row is known to be of another kind.
Result<void> add_ledger_row(Txn& txn, store::JobState* state, const store::LedgerRow& row,
                            bool may_extend = true);
Result<void> record_overdue(Txn& txn, const store::Overdue& overdue, Instant now,
                            const store::JobDefinition& definition, store::JobState* state);
Result<void> settle_queued(Txn& txn, const store::Time& instant, store::LedgerRow::Reason reason,
                           std::int64_t group, Instant now, store::JobState* state);
// For a time that had to wait, so a later one may have been missed before it.
void remember_missed(const store::Time& instant, store::JobState* state);
Result<void> void_future(Txn& txn, store::JobState* state, Instant now);
Result<Outcome> apply_trim_ledger(Txn& txn, const store::TrimLedgerCommand& command);

// apply_recall.cpp
Result<Outcome> apply_recall_run(Txn& txn, const store::RecallRunCommand& command);
// Whether the lost servers of a recovery have already decided this scheduled time.
bool is_recalled_time(const store::JobState& state, Instant time);
void remember_recalled_trigger(Txn& txn, const store::Root& root, std::int64_t group,
                               const store::Time& now, store::JobState* state);
// Whether they have already launched the job for this trigger. Each of their runs counts once.
Result<bool> take_recalled_trigger(Txn& txn, const store::Root& root, Instant now,
                                   store::JobState* state);
// For a run whose result is known, and which no trigger is to come for.
void forget_recalled_trigger(Txn& txn, std::uint64_t uid, const store::Root& root,
                             std::int64_t group);
// Whether any run is left. Unlike take_recalled_trigger(), it leaves the run to be counted.
Result<bool> has_recalled_trigger(const store::Reader& reader, std::uint64_t uid,
                                  const store::Root& root);
// For a recalled step that has ended before its pipeline run is known. The results have only the
// run's group and values.
void keep_recalled_result(Txn& txn, const store::OpenGroup& run);
Result<std::vector<store::PipelineStep>> list_recalled_results(const store::Reader& reader,
                                                               std::uint64_t uid,
                                                               const store::Root& root);
// Keeps a run whose executions are deleted from being recalled.
Result<void> remember_erased_run(Txn& txn, std::int64_t group, store::JobState* state);

// apply_reopen.cpp
Result<Outcome> apply_reopen_runs(Txn& txn, const store::ReopenRunsCommand& command);

// fences.cpp
// Of two attempts of a job, the later one has the higher number.
Result<std::uint64_t> next_fence(Txn& txn, store::JobState* state);
// Moves all future fences above those of any cluster that had these jobs before `now`.
Result<void> raise_fence(Txn& txn, Instant now);
Result<Outcome> apply_raise_fence(Txn& txn, const store::RaiseFenceCommand& command);

// invariants.cpp
class InvariantCheck;
Result<void> check_runs(InvariantCheck& check, const FoundJob& job);
Result<void> check_concurrency_keys(InvariantCheck& check);

}  // namespace dkron::state
