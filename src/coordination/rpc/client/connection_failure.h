// Rewrites gRPC's errors about connections so that they name the cause. Thread-safe.
#pragma once

#include <string>

#include "coordination/rpc/client/client.h"

namespace dkron::rpc {

// Any other message is returned unchanged. `tls` is that of the caller.
std::string explain_connection_failure(const std::string& message, const Client::Options::Tls& tls);

}  // namespace dkron::rpc
