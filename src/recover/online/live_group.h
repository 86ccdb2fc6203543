// Whether servers that a recovery leaves behind are at work: then it must not be made, and a server
// that was recovered meanwhile starts only if it is to go on beside them (meeting.h).
//
// Each call asks all of those servers at once whether they know a leader, and blocks up to two
// seconds, with a loop of its own. Conflict: one does; the text says what to do.
#pragma once

#include <string>

#include "base/error.h"
#include "base/file.h"
#include "recover/online/group_search.h"
#include "rpc/client.h"

namespace dkron::recover {

// Before a raft/peers.json is carried out: of the servers that it leaves out.
Result<void> check_before_recovery(const Path& data_directory, const std::string& node_name,
                                   const rpc::Client::Options::Tls& tls);
// At each start of a server that was recovered, until others vote with it.
Result<void> check_after_recovery(const Path& data_directory, const rpc::Client::Options::Tls& tls);

// At the start of a server: finishes an interrupted recovery or performs the one that a
// raft/peers.json asks for, with both checks above. Fails if the data directory is marked as stale.
Result<void> recover_before_start(const Path& data_directory, const std::string& node_name,
                                  const std::string& rpc_address,
                                  const rpc::Client::Options::Tls& tls);

// Why a server that was recovered does not go on, and the ways out.
std::string give_way_text(const FoundServer& led, const Path& data_directory);

}  // namespace dkron::recover
