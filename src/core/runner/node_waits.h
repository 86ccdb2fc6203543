// Waiting for nodes: after an election, and in the plan for a job with `wait_for_node` or
// `on_no_node`.
//
// Nothing is recorded while a time waits, and the plan depends only on its arguments. A new leader
// therefore finds the time due and waits for the rest of the period. Main loop's thread for
// the functions that take the index or the services; the others are pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/runner/services.h"
#include "core/scheduler/plan.h"
#include "core/state/index/job_index.h"

namespace dkron::runner {

inline constexpr Duration kNodePollInterval = milliseconds(500);

// After an outage, nodes return later than the leader. For this long, work that was already due
// waits for a matching node instead of failing.
inline constexpr Duration kNodesGrace = seconds(30);
constexpr bool may_nodes_return(Duration leading_for) {
  return leading_for < kNodesGrace;
}

// For how long `on_no_node` lets the runs of this root and of its steps wait. 0 if it is deleted.
Duration find_node_window(const state::JobIndex& index, std::uint64_t root_uid);
// Whether that applies to the attempt. Someone is waiting for a manual run, so it does not there.
bool has_node_window(const state::JobIndex& index, const state::AttemptOpened& attempt);
// For an attempt that never reached its node: whether it goes back to waiting, because no node can
// run it.
bool may_wait_for_node(const Services& services, const state::AttemptOpened& attempt);

// The wait does not count against the missed-run window. The policy still decides whether all of
// the times that have waited run, or only the latest.
model::MissedRuns missed_runs_with_wait(model::MissedRuns missed, Duration wait);

// Replaces scheduler::plan(). Nullopt: the oldest due time is waiting.
std::optional<std::vector<scheduler::Step>> plan_with_node_wait(scheduler::PlanInput input,
                                                                Duration wait, bool has_node);
// Names the lack of a node as the reason for the times that were superseded while the job waited.
void attribute_to_node_wait(const Services& services, std::uint64_t uid,
                            std::vector<scheduler::Step>* steps);

}  // namespace dkron::runner
