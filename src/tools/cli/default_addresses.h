// Where a command sends its requests if the command line names no address.
//
// With --config or DKRON_CONFIG, that is the node which runs on this machine with that file. A host
// in the file that is not this machine is ignored, so that a copy of another node's file never
// redirects `dkron leave`. The functions block, and have no state.
#pragma once

#include <string>
#include <vector>

#include "domain/config/flags.h"

namespace dkron::cli {

// The value of DKRON_API_ADDR; empty if it is not set.
std::string api_address_variable();

// Whether the current context supplies the address, because nothing else names a node.
bool uses_context(const config::Flags& flags);

// DKRON_API_ADDR, or the addresses of the context. Empty if neither applies.
Result<std::string> selected_api_address(const config::Flags& flags);

// The base URL of the local server's HTTP API.
std::string local_api_address(const config::Flags& flags);

// The addresses to try for the local node's RPC port, in order. They may contain templates.
std::vector<std::string> local_rpc_addresses(const config::Flags& flags);

}  // namespace dkron::cli
