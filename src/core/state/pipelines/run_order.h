// What the order of the runs in a pipeline run shows, when results arrive out of that order.
// All of these are false before cluster version 11.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>

#include "core/state/pipelines/pipeline.h"

namespace dkron::state {

// Whether the servers that a recovery lost had launched a step that waits for this triggered one.
// They have then run this one too, or decided not to. Also true if it follows the failure of a step
// that was lost and passed.
Result<bool> was_step_passed(const Pipeline& pipeline, StepId id);
// The same for a run that waits for a slot or a retry.
Result<bool> was_run_passed(const store::Reader& reader, const store::JobDefinition& job,
                            const store::OpenGroup& run);
// The same for a step that has since ended as lost. Its real outcome is unknown.
Result<bool> was_lost_step_passed(const Pipeline& pipeline, StepId id);

// Whether this run of a `finally` step began before a step above it was resumed. It has not
// cleaned up after that one, so its result must not become the step's outcome.
Result<bool> is_outdated_cleanup(const Pipeline& pipeline, StepId id, std::int64_t run);
// The same, judged only by the launches that are known. It is false before cluster version 12.
Result<bool> has_later_run_above(const Pipeline& pipeline, StepId id, std::int64_t run);

}  // namespace dkron::state
