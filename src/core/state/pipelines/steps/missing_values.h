// Whether a step may start, given what is known of the values above it.
//
// A parent can have succeeded while a step above it has not: a user has marked it, or only its own
// run was reported after a recovery. The values of that step are then unknown, and not empty.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include "core/state/pipelines/pipeline.h"

namespace dkron::state {

// Triggered, unless a step above `parent` has unknown values. That step is then named.
Result<Pipeline::Verdict> judge_values_above(const Pipeline& pipeline, StepId parent);
// Like Pipeline::judge(), but a step that follows successes also needs the values above them.
Result<Pipeline::Verdict> judge_start(const Pipeline& pipeline, StepId id);

}  // namespace dkron::state
