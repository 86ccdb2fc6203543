// The commands that record the steps of a plan. Pure functions.
#pragma once

#include <cstdint>
#include <optional>

#include "core/scheduler/plan.h"
#include "core/state/changes.h"
#include "storage/raft/node.h"

namespace dkron::runner {

raft::Command miss_command(const state::JobSummary& job, const scheduler::Step& step, Instant now);
// The caller adds the nodes.
store::LaunchCommand launch_command(const state::JobSummary& job, const scheduler::Step& step,
                                    Instant now, std::int64_t group);
// After a backward clock step, the stored next time can be far in the future. Returns the command
// that resets it, or nullopt if there is nothing to reset.
Result<std::optional<raft::Command>> renew_activation(const model::Job& job, const TimeZone& zone,
                                                      Instant now);

}  // namespace dkron::runner
