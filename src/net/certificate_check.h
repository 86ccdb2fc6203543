// Finds what lets a node start with its certificate but makes other nodes reject it.
//
// Reads the system's clock. Thread-safe.
#pragma once

#include <optional>
#include <string>

#include "net/tls.h"

namespace dkron::net {

// A warning if the certificate does not verify against the trusted ones, for example because it
// has expired or another authority signed it.
std::optional<std::string> find_certificate_fault(const TlsTexts& texts);

}  // namespace dkron::net
