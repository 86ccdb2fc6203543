// The fencing simulation: a cluster of three or five servers takes writes, loses its quorum and is
// recovered online, sometimes on two sides of a partition.
//
// Servers then crash and return, links are cut, and an operator recovers again, undoes a recovery
// or lets fenced servers rejoin, all at random. Raft is the real one, and so is recover/online: the
// coordinator, the epoch guard, the fenced role and the transitions between them. Gossip and the
// files of a data directory are models.
//
//   1. No write that the latest epoch acknowledged is lost. A recovery keeps every write that one
//      of its survivors knew to be committed.
//   2. A server acknowledges nothing if it starts while it can reach a server of its Raft
//      configuration that knows a later epoch.
//   3. A fenced server never leads again with that data. Its recovery supersedes the fence.
//   4. A server is reset automatically only if the plan named it and its log is unchanged.
//   5. Once the network heals, every running server is in the latest epoch or fenced, and exactly
//      one leads. After the fenced ones rejoin, all are voters.
#pragma once

#include <cstdint>
#include <string>

namespace dkron::sim {

// Returns a description of the run, which is the same for the same seed. See fail_simulation().
std::string simulate_fencing(std::uint64_t seed);

}  // namespace dkron::sim
