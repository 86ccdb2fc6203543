// Which pipeline run a resume or a mark means by "latest". Reads the disk: worker threads only.
#pragma once

#include <string>

#include "core/state/pipelines/pipeline_rows.h"

namespace dkron::api {

struct ChosenRun {
  store::PipelineRun run;
  std::string warning{};  // Why it is not the latest one.
};

// The latest run that includes the job, except that a run which began at a step does not hide one
// that has failed or has values.
Result<ChosenRun> choose_run_to_resume(const store::Reader& reader, const std::string& job);

}  // namespace dkron::api
