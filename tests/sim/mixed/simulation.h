// The real leader with models of a Dkron 4 agent, a node of the previous release and a current one.
// Jobs with random settings are scheduled, backfilled, replayed, given inputs and retried, also
// through pools and changes of the leader. The rules come from "Dkron 4 agents" in the manual:
//
//  1. No node receives a run that it would carry out wrongly.
//  2. No run is assigned to a node only to be failed there, or finds no node although one is fit.
//  3. A Dkron 4 agent's results count like those of other nodes, and it still gets runs.
#pragma once

#include <cstdint>
#include <string>

namespace dkron::sim {

std::string simulate_mixed_nodes(std::uint64_t seed);

}  // namespace dkron::sim
