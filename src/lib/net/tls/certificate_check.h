// Finds what lets a node start with its certificate but makes other nodes reject it.
//
// Reads the system's clock. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lib/net/tls/tls.h"

struct stack_st_X509;

namespace dkron::net {

// OpenSSL's text for a verification error. If the cause is a period of validity, it adds the date
// from `chain`, which may be null, and what to do. It omits the current time, so that a repeated
// failure has the same text.
std::string explain_verify_error(long error, const stack_st_X509* chain);

// The same text if a certificate in this PEM text is not valid now.
std::optional<std::string> find_validity_fault(const std::string& pem);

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
