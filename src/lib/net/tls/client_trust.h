// The CA certificates that outgoing TLS connections trust when no setting names any.
//
// As in Go, SSL_CERT_FILE replaces the system's bundle, and SSL_CERT_DIR, a colon-separated list,
// replaces the system's directory. Every file in a directory is read, whatever its name. Changed
// files take effect within a minute. Free functions; thread-safe.
#pragma once

#include <string>

namespace dkron::net {

// The certificates as PEM. Empty if neither variable is set.
std::string roots_from_environment();

// Prepares a libcurl handle (a CURL*) for TLS. With an empty `ca_file`, it trusts the system.
void set_up_client_tls(void* curl, const std::string& ca_file);

}  // namespace dkron::net
