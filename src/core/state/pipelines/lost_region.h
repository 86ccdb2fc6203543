// Which steps of the pipeline runs that were in progress a lost history (start/doubt.h) can reach.
//
// The lost servers may have started any further step of such a run, except those that this cluster
// has claimed: a step that a user has resumed, one whose result has come here first, and those that
// can only follow them.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>

#include "core/state/pipelines/pipeline.h"

namespace dkron::state {

// For a step that has been triggered or blocked.
Result<bool> may_have_run_elsewhere(const Pipeline& pipeline, StepId id, Instant now);

struct StepChange {
  StepId id = kRootStep;
  std::uint64_t index = 0;  // Of the log entry.
  Instant now;
};

// For a step that has just been triggered, or has got an outcome without a run.
Result<void> claim_by_parents(const StepChange& change, Pipeline* pipeline);
// Also without a takeover, because the claim tells was_step_passed() that a user has asked for it.
Result<void> claim_by_request(const StepChange& change, Pipeline* pipeline);
// For a step whose run has just ended.
Result<void> claim_by_result(const StepChange& change, std::int64_t run, Pipeline* pipeline);

}  // namespace dkron::state
