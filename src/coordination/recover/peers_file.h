// raft/peers.json: the servers that are to form the group after a majority was lost, as an operator
// writes them down (spec recovery 3.2).
//
// A JSON list of {"id": node name, "address": "host:port" of the RPC port, "non_voter": false}.
// What the original refuses is refused with its words; beyond that a file is refused with which no
// leader could ever be elected. Pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "storage/raft/node.h"

namespace dkron::recover {

inline constexpr std::size_t kPeersFileLimitBytes = 1024 * 1024;

// The text of an Error comes behind "recovery failed to parse peers.json: ".
Result<std::vector<raft::Server>> parse_peers(std::string_view bytes);

// What is wrong for the server `own_name` (`own_address` empty: not known yet); `warnings` gets
// what is odd but does no harm.
Result<void> check_peers(const std::vector<raft::Server>& peers, const std::string& own_name,
                         const std::string& own_address, std::vector<std::string>* warnings);

}  // namespace dkron::recover
