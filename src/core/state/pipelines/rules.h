// The apply rules of pipeline runs. Below cluster version 9, they only trigger children.
#pragma once

#include <string>

#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/subject.h"
#include "core/state/txn.h"

namespace dkron::state {

// Makes a new run a step of its root's pipeline run, or the root of a new one if the job has
// children. The caller writes the state and the run.
Result<void> begin_step(Txn& txn, const store::JobDefinition& definition, store::JobState* state,
                        store::OpenGroup* run);
Result<void> retry_step(Txn& txn, const store::JobDefinition& definition, store::OpenGroup* run);
// Records the end of the run, and triggers the children that follow it.
Result<void> end_step(Txn& txn, const EndedRun& ended);
// The job was triggered, but does not run. Without a reason, it counts as canceled.
Result<void> skip_step(Txn& txn, const store::Root& root, const std::string& job,
                       store::LedgerRow::Reason reason, Instant now);
// For a job that is about to be deleted.
Result<void> cancel_steps(Txn& txn, const store::JobState& state);
Result<void> cancel_backfill_steps(Txn& txn, const store::CancelRunsCommand& command);
// The real result of a lost attempt has arrived after its run ended. No children follow.
Result<void> correct_pipeline(Txn& txn, const store::JobState& state,
                              const store::DoneCommand& result, const store::Execution& row);

Result<Outcome> apply_dependent_run(Txn& txn, const store::DependentRunCommand& command);

Result<void> prepare_resume_pipeline(const PrepareContext& context,
                                     store::ResumePipelineCommand* command);
Result<Outcome> apply_resume_pipeline(Txn& txn, const store::ResumePipelineCommand& command);

}  // namespace dkron::state
