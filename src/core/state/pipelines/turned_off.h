// Which unsuccessful steps nobody waits for.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <string>

#include "core/state/pipelines/pipeline.h"

namespace dkron::state {

// Whether a user has deleted or disabled the job. One that its failure limit has disabled is still
// wanted.
Result<bool> is_job_turned_off(const store::Reader& reader, const std::string& job);
// The same for a step, except that a deleted one is wanted as long as it blocks a job that is.
Result<bool> is_job_turned_off(const Pipeline& pipeline, StepId id);
// Whether the step was skipped because its job is turned off, or outside its period. The root is
// wanted in any case.
Result<bool> is_step_turned_off(const Pipeline& pipeline, StepId id);
// The same for a step that is about to be skipped for this reason.
Result<bool> is_step_turned_off(const Pipeline& pipeline, StepId id,
                                store::LedgerRow::Reason reason);

}  // namespace dkron::state
