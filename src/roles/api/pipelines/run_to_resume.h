// Which pipeline run a resume or a mark means by "latest". Reads the disk: worker threads only.
#pragma once

#include <string>

#include "core/state/pipelines/resume_plan.h"

namespace dkron::api {

struct ChosenRun {
  store::PipelineRun run;
  std::string warning{};  // Why it is not the latest one.
};

// The latest run that includes the job, with two exceptions. A run that began at a step does not
// hide one that failed or has values. And if nothing is left of the run, a plain resume takes the
// latest owed run that it can continue.
Result<ChosenRun> choose_run_to_resume(const store::Reader& reader, const std::string& job,
                                       const state::ResumeRequest& request, Instant now);

}  // namespace dkron::api
