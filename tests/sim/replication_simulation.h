// The replication simulation: three or five servers take writes while one fault after another
// stalls replication. A follower's disk is put back to an earlier state, links drop every message
// for up to a minute, and disks hang or fill up.
//
//   1. raft::Status names each lasting fault within 15 s, and no longer 15 s after its end.
//   2. There is a leader within 3 s of the network's return.
//   3. A follower with older data catches up without an election.
//   4. No acknowledged write is lost, even if the leader fails before that follower has caught up.
#pragma once

#include <cstdint>
#include <string>

namespace dkron::sim {

// Returns a description of the run, which is the same for the same seed. See fail_simulation().
std::string simulate_replication(std::uint64_t seed);

}  // namespace dkron::sim
