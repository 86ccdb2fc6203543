// The bootstrap simulation: new servers form a cluster while one of them is killed at a random
// step.
//
// The victim returns with its data, with an empty disk or at another address, sometimes only after
// the others have had time to form the cluster. In some runs all servers lose power instead.
//
//   1. All servers that ever store a cluster ID store the same one.
//   2. A leader that acknowledges a write has the expected number of voters, or one fewer while it
//      replaces a server that lost its data.
//   3. If any server has stored the cluster ID, the others elect a leader without the victim.
//   4. In the end all servers are voters and have applied every acknowledged write.
#pragma once

#include <cstdint>
#include <string>

namespace dkron::sim {

// Returns a description of the run, which is the same for the same seed. See fail_simulation().
std::string simulate_bootstrap(std::uint64_t seed);

}  // namespace dkron::sim
