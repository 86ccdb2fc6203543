// Finds what lets a node start with its certificate but makes other nodes reject it.
//
// Reads the system's clock. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lib/net/tls/tls.h"

namespace dkron::net {

// A warning if the certificate does not verify against the trusted ones, for example because it
// has expired or another authority signed it.
std::optional<std::string> find_certificate_fault(const TlsTexts& texts);

// Verifies a TLS server's certificate, which is followed by its intermediate CAs, as a handshake
// does. It checks no names. Both arguments are PEM.
Result<void> verify_chain(const std::string& chain, const std::string& trusted);

// When the certificate or one of its issuers expires, whichever comes first, in seconds since the
// Unix epoch. Trusted certificates that did not issue it do not count. 0 without a certificate.
std::int64_t certificate_expiry(const TlsTexts& texts);

}  // namespace dkron::net
