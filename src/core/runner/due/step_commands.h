// The commands that record the steps of a plan. Pure functions.
#pragma once

#include <cstdint>

#include "core/scheduler/plan.h"
#include "core/state/changes.h"
#include "storage/raft/node.h"

namespace dkron::runner {

raft::Command miss_command(const state::JobSummary& job, const scheduler::Step& step, Instant now);
// The caller adds the nodes.
store::LaunchCommand launch_command(const state::JobSummary& job, const scheduler::Step& step,
                                    Instant now, std::int64_t group);

}  // namespace dkron::runner
