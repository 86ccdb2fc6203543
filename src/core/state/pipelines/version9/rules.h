// The rules of pipeline runs up to cluster version 9. Below that, they only trigger children.
//
// Logs and backups of those versions must replay to the same rows, so these rules do not change.
#pragma once

#include <string>

#include "core/state/subject.h"
#include "core/state/txn.h"
#include "history.pb.h"

namespace dkron::state::version9 {

Result<void> begin_step(Txn& txn, const store::JobDefinition& definition, store::JobState* state,
                        store::OpenGroup* run);
Result<void> receive_values(Txn& txn, const store::JobDefinition& definition,
                            store::OpenGroup* run);
// Records the end of the run, and triggers the children that follow it.
Result<void> end_step(Txn& txn, const EndedRun& ended);
// Without a reason, the step counts as canceled.
Result<void> skip_step(Txn& txn, const store::Root& root, const std::string& job,
                       store::LedgerRow::Reason reason, Instant now);
Result<void> correct_step(Txn& txn, const store::Execution& lost, const store::DoneCommand& result,
                          store::RunSummary::Outcome outcome);
// For a run that a restore has ended. It leaves a pipeline run with a stored graph alone.
Result<void> block_below(Txn& txn, const store::Root& root, const std::string& job, Instant now);
Result<void> cancel_backfill_steps(Txn& txn, const store::CancelRunsCommand& command);
Result<Outcome> apply_resume_pipeline(Txn& txn, const store::ResumePipelineCommand& command);

}  // namespace dkron::state::version9
