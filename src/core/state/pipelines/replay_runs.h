// The replay of a step that has succeeded begins a second pipeline run for its scheduled time, with
// the steps below it. These functions find such runs for each other, so that no repair repeats a
// step. Below cluster version 11, they find none.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <string>
#include <vector>

#include "core/state/pipelines/pipeline.h"

namespace dkron::state {

// The pipeline runs for that time whose root is above the job. None if several scheduled roots have
// one, because the work of one is not that of another.
Result<std::vector<store::PipelineRun>> find_runs_above(const store::Reader& reader,
                                                        const store::JobDefinition& job,
                                                        Instant time);
// Whether another run for the same time is running one of the jobs, or may still start it.
Result<bool> is_pending_in_other_run(const Pipeline& pipeline,
                                     const std::vector<std::string>& jobs);

}  // namespace dkron::state
