// Recoveries under load: the real leader, apply rules and agents, with children, queues and
// retries.
//
// A recovery puts the state back to an earlier moment, as a stale survivor does, while the agents
// keep their journals. In between, the leader fails over, and agents restart or are cut off until
// their runs are recorded as lost. The simulation fails if:
//   - two processes start for the same cause, target and attempt;
//   - a process starts during the pause of a recovery, unless it was launched before;
//   - a fence is not higher than all earlier ones of its job;
//   - an agent has been back for 15 s and runs something that the state does not list;
//   - a parent succeeded, and its child has not run, is not in doubt, and has no ledger row;
//   - the state breaks an invariant, or work is left at the end.
#pragma once

#include <cstdint>
#include <string>

namespace dkron::sim {

// Returns a summary of the history.
std::string simulate_recovery(std::uint64_t seed);

}  // namespace dkron::sim
