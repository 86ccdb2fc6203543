// The checks that keep the RPC and gossip ports from being a way around authentication.
//
// Both read the node's certificate file, so they block.
#pragma once

#include <string>
#include <vector>

#include "agent/addresses.h"

namespace dkron::agent {

// Fails if the node must not start with these settings, or with its certificate.
Result<void> check_node_security(const config::Config& config, const Addresses& addresses);

std::vector<std::string> node_security_warnings(const config::Config& config,
                                                const Addresses& addresses);

}  // namespace dkron::agent
