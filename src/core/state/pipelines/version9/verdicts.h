// What the rows of version 9 mean for a job that has not run. They follow the current dependencies.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <string>

#include "core/state/pipelines/resume_plan.h"

namespace dkron::state::version9 {

struct StepVerdict {
  // RUNNING if the job may start; else WAITING, BLOCKED or NOT_NEEDED.
  store::RunSummary::Outcome outcome = store::RunSummary::RUNNING;
  std::string cause{};  // See PipelineStep.blocked_by.
};
// By the steps of the job's parents.
Result<StepVerdict> judge_step(const store::Reader& reader, const store::PipelineRun& run,
                               const store::JobDefinition& job);

// The steps that a resume starts.
Result<ResumePlan> select_steps(const store::Reader& reader, const store::PipelineRun& run,
                                Instant now);

}  // namespace dkron::state::version9
