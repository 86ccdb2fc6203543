// Attributes missed scheduled times to the pauses in which they were due. Pure, thread-safe.
#pragma once

#include <vector>

#include "core/scheduler/plan.h"
#include "store.pb.h"

namespace dkron::runner {

// Splits the plan's misses at the bounds of past pauses, and gives the parts inside a pause the
// reason Paused. Times outside a pause keep their reason, and so do those that the
// resume would still have launched: they were lost while they waited for their turn.
std::vector<scheduler::Step> attribute_to_pauses(std::vector<scheduler::Step> steps,
                                                 const model::Job& job,
                                                 const cron::Schedule& schedule,
                                                 const store::SchedulerState& state, Instant now);

}  // namespace dkron::runner
