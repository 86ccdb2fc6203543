// What the apply rules and the leader must agree on about a waiting attempt. Pure functions.
#pragma once

#include <memory>
#include <vector>

#include "core/state/changes.h"

namespace dkron::state {

bool is_scheduled(const store::OpenGroup& run);
// Whether it is a scheduled or a dependent run. The ledger can record these as skipped.
bool is_automatic(const store::OpenGroup& run);
// Whether the run went on without this target, which then does not count for its status.
bool is_retired(const store::Target& target);
// Whether no part of the run has had a slot.
bool is_unstarted(const store::OpenGroup& run);
// Whether a pause keeps the attempt from starting.
bool is_paused(const store::SchedulerState& scheduler, const store::OpenGroup& run,
               const store::Target& target);
// NONE, unless the attempt must never start.
store::LedgerRow::Reason reason_to_skip(const store::SchedulerState& scheduler,
                                        const store::OpenGroup& run, const store::Target& target,
                                        bool is_disabled, Instant now, bool is_held = false);

std::vector<AttemptWaiting> waiting_attempts(const std::shared_ptr<const model::Job>& job,
                                             const store::OpenGroup& run);

}  // namespace dkron::state
