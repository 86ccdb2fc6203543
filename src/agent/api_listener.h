// The HTTP side of a server: its API behind the configured address and certificates.
#pragma once

#include <memory>

#include "agent/core.h"
#include "lib/net/http/http_server.h"
#include "roles/api/api.h"

namespace dkron::agent {

// `api` outlives the result. Says in the log where it listens.
Result<std::unique_ptr<net::HttpServer>> listen_for_api(Core& core, api::Api& api);

}  // namespace dkron::agent
