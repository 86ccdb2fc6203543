// What a mark and a resume do to the row of one step.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include "core/state/pipelines/resume_plan.h"

namespace dkron::state {

// Gives the step's row the outcome, the reason and the values of the mark.
Result<void> count_as_success(const Pipeline& pipeline, StepId id, const ResumeRequest& mark,
                              store::PipelineStep* step);

// Has the step wait again, for those of its parents that are not done.
Result<void> wait_again(StepId id, Pipeline* pipeline);

}  // namespace dkron::state
