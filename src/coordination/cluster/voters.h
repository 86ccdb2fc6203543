// Voters: how many servers of the raft group vote, and how many of them are alive, as members tell,
// and raft where it knows better.
//
// What every decision about a majority is based on. A pure function; a value.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "storage/raft/node.h"

namespace dkron::cluster {

struct Voters {
  std::size_t total = 0;
  std::size_t alive = 0;              // Without those that make no progress.
  std::vector<raft::Server> missing;  // Those that are down or unreachable.
  std::size_t witnesses = 0;

  bool have_majority() const { return alive > total / 2; }
};

// All but `without`; this server counts as alive.
Voters count_voters(const raft::Status& status, const PeerTable& peers, std::string_view own_name,
                    std::string_view without = {});

// Conflict if the voters that a removal would leave are all witnesses.
Result<void> check_can_lead(const Voters& rest);

// For example, "1 of 3 voters reachable, 2 required".
std::string describe(const Voters& voters);

}  // namespace dkron::cluster
