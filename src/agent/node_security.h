// The checks that keep the RPC and gossip ports from being a way around authentication.
//
// The checks read the node's certificate file, so they block.
#pragma once

#include <string>
#include <vector>

#include "agent/addresses.h"
#include "domain/config/safe_defaults.h"
#include "lib/net/tls/tls.h"

namespace dkron::agent {

net::TlsFiles node_tls_files(const config::Config& config);
// With http-cert-file. Clients' certificates are still checked against the cluster's CA.
net::TlsFiles http_tls_files(const config::Config& config);

// Reads the store of a server without authentication.
config::Surroundings find_surroundings(const config::Config& config, const Addresses& addresses);
// Fails if the node would be open in a way that its operator has not chosen.
Result<void> check_safe_defaults(const config::Config& config, const Addresses& addresses);

// Fails if the node must not start with these settings, or with its certificate.
Result<void> check_node_security(const config::Config& config, const Addresses& addresses);

std::vector<std::string> node_security_warnings(const config::Config& config,
                                                const Addresses& addresses);

}  // namespace dkron::agent
