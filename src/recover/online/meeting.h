// Two groups of one cluster meet that hold different histories, since a recovery was made without
// one of them: who goes on?
//
// The network may only have hidden a majority; then it is not to end because of a few servers. Or
// somebody has started old machines; then they are not to end a cluster that has worked since. So
// the group goes on that has done much more since they parted. Those that have done about as much
// go by whether the other one was at work when the recovery was made: if so, that was a mistake.
// Nothing is deleted in any case. Pure functions of what the servers tell.
#pragma once

#include <cstdint>
#include <vector>

#include "base/time.h"
#include "rpc/calls.h"

namespace dkron::recover {

// Entries that nobody would miss: starting and growing write some.
inline constexpr std::uint64_t kOwnAffairs = 20;

// Entries since the cluster was founded, up to `index`: each recovery leaves a gap in the indexes.
std::uint64_t length_at(std::uint64_t index, std::uint64_t recoveries);

struct Parting {
  Instant at;
  std::uint64_t length = 0;  // Of the history that the recovery took over.
};

// The group of a server that has gone through a recovery.
struct RecoveredGroup {
  std::uint64_t cluster_id = 0;
  std::uint64_t recovery_epoch = 0;  // 0: there was none.
  std::vector<Parting> recoveries;   // Oldest first; none: the server does not know its state yet.
  std::uint64_t last_index = 0;
  bool has_leader = false;
  Instant now{};  // When the verdict is made.
};

// Whether the two hold different histories, and `own` is the side to judge: its epoch is larger.
// A server that waits for the others of its peers.json takes part in no history yet.
bool is_for_us(const RecoveredGroup& own, const rpc::Standing& other);

// For those: whether the other one goes on. `own` knows its state.
bool gives_way(const RecoveredGroup& own, const rpc::Standing& other);

}  // namespace dkron::recover
