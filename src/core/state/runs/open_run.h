// What the row of a run says, for the apply rules, the leader and the API. Pure functions.
#pragma once

#include <memory>
#include <vector>

#include "core/state/changes.h"
#include "core/state/start/facts.h"
#include "history.pb.h"

namespace dkron::state {

bool is_scheduled(const store::OpenGroup& run);
// Whether it is a scheduled or a dependent run. The ledger can record these as skipped.
bool is_automatic(const store::OpenGroup& run);
// Whether the run went on without this target, which then does not count for its status.
bool is_retired(const store::Target& target);
// Whether no part of the run has had a slot.
bool is_unstarted(const store::OpenGroup& run);
// Whether it gets a slot only when no regular run wants that: a backfill run that none waits for.
bool yields_to_regular_runs(const store::OpenGroup& run);
// Whether it belongs to a stored pipeline run.
bool is_step(const store::OpenGroup& run);
// Whether it is a step below the root of a backfill's pipeline run.
bool is_backfill_step(const store::OpenGroup& run);
// For a run that has ended: whether it was skipped while it waited for its first slot.
bool was_skipped(const store::OpenGroup& run);
// The first run in the chain of parents, which may be this one.
store::Root root_of(const store::OpenGroup& run);
store::RunSummary::Outcome outcome_of(const store::OpenGroup& run);

// Whether the run's values, together with those from its other nodes, would exceed the limits.
bool has_too_many_values(const store::DoneCommand& result, const store::OpenGroup& run);
void keep_values(const store::DoneCommand& result, store::OpenGroup* run);

// What to ask may_start() for an attempt that waits for a slot.
StartRequest slot_request(const store::OpenGroup& run, const store::Target& target, Instant now);
std::vector<AttemptWaiting> waiting_attempts(const std::shared_ptr<const model::Job>& job,
                                             const JobFacts& facts, const store::OpenGroup& run);

}  // namespace dkron::state
