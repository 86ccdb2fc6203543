// The requests of `dkron raft` and `dkron leave`. Each goes to the HTTP API if --api-addr is given,
// or if DKRON_API_ADDR is the only address, and otherwise to the RPC port of a node. All calls
// block.
//
// request_leave() ignores DKRON_API_ADDR. A script that runs `dkron leave` to remove the local node
// must not remove another server because that variable is set for other commands.
#pragma once

#include <string>

#include "domain/config/flags.h"
#include "domain/model/raft_servers.h"
#include "lib/base/error.h"

namespace dkron::cli {

bool raft_uses_api(const config::Flags& flags);
Result<model::RaftConfiguration> fetch_raft_configuration(const config::Flags& flags);
Result<void> request_peer_removal(const config::Flags& flags, const std::string& id, bool force);
// If `to` is empty, the leader picks its successor.
Result<void> request_leadership_transfer(const config::Flags& flags, const std::string& to);
Result<void> request_node_removal(const config::Flags& flags, const std::string& node, bool force);
// Returns the address of the node that is leaving.
Result<std::string> request_leave(const config::Flags& flags, bool force);

}  // namespace dkron::cli
