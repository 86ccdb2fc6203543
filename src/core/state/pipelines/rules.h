// The apply rules of pipeline runs.
//
// A hook only records what has happened to one step, because its caller holds copies of rows. What
// follows for other steps and jobs is done by advance_pipelines(), when the command is complete.
// Below cluster version 10, the rules in version9/ apply instead.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "backfill.pb.h"
#include "core/state/pipelines/resume_plan.h"
#include "core/state/pipelines/step_context.h"
#include "core/state/subject.h"
#include "core/state/txn.h"

namespace dkron::state {

// apply_create.cpp
// The pipeline run of a root's new run. Nullopt if it is a backfill run without dependents.
Result<std::optional<Pipeline>> create_pipeline(Txn& txn, const store::JobDefinition& definition,
                                                const store::OpenGroup& root,
                                                store::JobState* state);
Result<void> begin_backfill_at_step(Txn& txn, const store::Backfill& backfill,
                                    const store::BackfillRunCommand& command);
// The same for one time that is left of such a backfill. It does nothing if the step has left the
// pipeline.
Result<void> finish_time_from_step(Txn& txn, const store::JobDefinition& definition,
                                   std::int64_t id, Instant time, const std::string& step);
// A pipeline run that only the old servers of a recovery had. None of its steps is known yet.
Result<Pipeline> create_reported_pipeline(Txn& txn, const store::JobDefinition& definition,
                                          const store::OpenGroup& root);
// Both are for a time whose root has succeeded outside of a pipeline run, or is marked as done.
// `root` has its values, and its run or its mark. With a `stop`, no step starts, and
// those that could follow are skipped for it.
Result<void> put_succeeded_root(store::PipelineStep root, Pipeline* pipeline);
Result<void> begin_pipeline_after_root(Txn& txn, const store::JobDefinition& definition,
                                       std::int64_t id, Instant time, store::PipelineStep root,
                                       store::PipelineRun::Stop stop = {});
// Later runs get new graphs if the dependencies differ. A job that does not exist has none.
Result<void> note_dependency_edit(Txn& txn, const store::JobDefinition& before,
                                  const store::JobDefinition& after);
// Whether the run's root stands for its scheduled time, which is then no longer missed.
Result<void> claim_time(Txn& txn, const store::PipelineRun& run, bool is_claimed);
// Call it when `time` is claimed.
Result<void> forget_old_claims(Txn& txn, std::uint64_t uid, Instant time);

// apply_steps.cpp
// Makes a new run a step of its root's pipeline run, or the root of a new one if the job has
// children. The caller writes the state and the run.
Result<void> begin_step(Txn& txn, const store::JobDefinition& definition, store::JobState* state,
                        store::OpenGroup* run);
Result<void> retry_step(Txn& txn, const store::JobDefinition& definition, store::OpenGroup* run,
                        bool* must_wait);
Result<void> end_step(Txn& txn, const EndedRun& ended);
// The job was triggered, but does not run.
Result<void> skip_step(Txn& txn, const store::Root& root, const std::string& job,
                       store::LedgerRow::Reason reason, Instant now);
// For a job that is about to be deleted.
Result<void> end_deleted_steps(Txn& txn, const store::JobState& state);

// apply_corrections.cpp
// The real result of a lost attempt has arrived after its run ended. No children follow.
Result<void> correct_pipeline(Txn& txn, const store::JobState& state,
                              const store::DoneCommand& result, const store::Execution& row);
// Withdraws the steps that were to follow the failure of these, and have not started.
Result<void> withdraw_failure_handlers(Txn& txn, const store::Root& root,
                                       const std::vector<StepId>& corrected, Instant now);

// apply_reports.cpp
// A run that the old servers of a recovery have finished. Its executions are stored.
struct ReportedStep {
  store::Root root;
  std::uint64_t uid = 0;
  std::int64_t group = 0;
  // Those of a success. Nullopt if they were lost.
  std::optional<google::protobuf::Map<std::string, std::string>> values{};
  Instant now{};
};
// Updates or creates its pipeline run, and starts nothing. The steps that could have followed are
// recorded as "may have run".
Result<void> record_reported_step(Txn& txn, const ReportedStep& reported);
// For complete reports. Records that the unreported steps have not started, and returns true,
// unless any step would stay in doubt.
Result<bool> clear_unreported_steps(Txn& txn, Pipeline* pipeline);

// apply_advance.cpp
// Stores the run, and has it advanced below `changed`, or else as a whole. `ended` is the run of
// that step which has ended, if any.
Result<void> save_and_advance(Txn& txn, Pipeline* pipeline, Instant now,
                              std::optional<StepId> changed = {}, const store::Root& ended = {});
Result<void> advance_pipelines(Txn& txn);
Result<Outcome> apply_advance_pipeline(Txn& txn, const store::AdvancePipelineCommand& command);
// Ends some of the unfinished pipeline runs of a restored state. Returns whether none is left.
Result<bool> end_restored_pipelines(Txn& restored, Instant now);
// Ends one that was copied from a snapshot together with its job.
Result<void> end_copied_pipeline(Txn& txn, const store::Root& root, Instant now);

// apply_job_records.cpp
// Records a step that does not run in the ledger of its job, or for a backfill in the run index.
Result<void> record_unstarted_step(Txn& txn, const store::PipelineRun& run,
                                   const store::PipelineStep& step, Instant now);
// Shows on the job that `cause` blocks it in this run, or with an empty cause, that it does not.
Result<void> show_blocked(Txn& txn, const store::PipelineRun& run, const std::string& job,
                          const std::string& cause);
Result<void> block_below_missed_time(Txn& txn, std::uint64_t uid, const std::string& job,
                                     const store::LedgerRow& row);

// apply_finish.cpp
// Gives an outcome to a step that a backfill has left out, and that has not run for its time.
Result<void> end_left_out_step(Txn& txn, StepId id, const Pipeline::Verdict& verdict,
                               bool is_doubtful, Instant now, Pipeline* pipeline);
// For a step that Pipeline::skip() has ended.
Result<void> record_late_skip(Txn& txn, const Pipeline& pipeline, StepId id, Instant now);
// Sets the run for which the root needs attention, when the one that it has shown no longer does.
Result<void> find_failed_run(const store::Reader& reader, std::uint64_t uid,
                             store::JobState::Pipelines* counts);
// Stores an advanced run, with what follows for its root if it has begun or finished.
Result<void> store_advanced(Txn& txn, Pipeline* pipeline, Instant now);

// apply_alerts.cpp
// These do nothing unless the root's notify_on lists the event.
Result<void> alert_pipeline_failed(Txn& txn, const store::JobDefinition& root,
                                   const Pipeline& pipeline, Instant now);
void alert_pipeline_recovered(Txn& txn, const store::JobDefinition& root,
                              const store::PipelineRun& run, std::int64_t failed_run, Instant now);

// apply_retention.cpp
// Call it when a run with this many steps has finished.
Result<void> trim_pipelines(Txn& txn, const store::JobState& root, StepId steps);
// For a deleted job. A follow-up continues at the run where this stops.
Result<void> erase_steps_of_root(Txn& txn, std::uint64_t uid, std::int64_t first_run = 0);

// apply_trigger.cpp
// Stores it under the root's uid and a new serial number.
Result<void> open_pipeline_follow_up(Txn& txn, const store::Root& root, store::FollowUp follow_up);
Result<Outcome> apply_dependent_run(Txn& txn, const store::DependentRunCommand& command);

// apply_resume.cpp
Result<void> prepare_resume_pipeline(const PrepareContext& context,
                                     store::ResumePipelineCommand* command);
Result<Outcome> apply_resume_pipeline(Txn& txn, const store::ResumePipelineCommand& command);
// Marks every step of a finished run that is needed and has not succeeded. Returns their jobs.
Result<std::vector<std::uint64_t>> mark_all_steps(Txn& txn, const std::string& by,
                                                  const std::string& reason, Instant now,
                                                  Pipeline* pipeline);
// A replay that could not continue its pipeline run would leave the same steps for a resume.
Result<void> check_replay(Txn& txn, const FoundJob& job, const store::ManualRunCommand& command,
                          Outcome* refusal);
// The pipeline run that the replay continues, if any. The caller stores it.
Result<std::optional<Pipeline>> resume_with_replay(Txn& txn, const store::JobDefinition& job,
                                                   const ReplayedStep& replayed);
// Resumes the run from a step that the lost servers have started, if it is unsuccessful here.
Result<void> resume_with_recalled_run(Txn& txn, StepId id, Pipeline* pipeline);

// apply_cancel.cpp
Result<void> prepare_cancel_pipeline(const PrepareContext& context,
                                     store::CancelPipelineCommand* command);
Result<Outcome> apply_cancel_pipeline(Txn& txn, const store::CancelPipelineCommand& command);
Result<void> cancel_backfill_steps(Txn& txn, const store::CancelRunsCommand& command);
// Cancels the job's runs in a canceled pipeline run. The leader withdraws its triggers.
Result<void> cancel_open_step(Txn& txn, const store::PipelineRun& run,
                              const store::PipelineStep& step, Instant now);

// apply_dequeue.cpp
Result<void> cancel_queued_runs(Txn& txn, std::uint64_t uid, Instant now,
                                store::CancelRunsAnswer* answer);
// Takes back one trigger of the step that has not led to a run yet. The caller updates the step.
Result<bool> withdraw_trigger(Txn& txn, const store::Root& root, const std::string& name);

// invariants.cpp
Result<void> check_pipelines(InvariantCheck& check);
Result<void> check_pipelines_of_job(InvariantCheck& check, const FoundJob& job);

}  // namespace dkron::state
