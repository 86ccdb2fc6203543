// A pool's limits in JSON, as requests, responses and job files have them. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/error.h"
#include "store.pb.h"

namespace dkron::state {

// Reads and validates a pool. The read-only fields are ignored, so that a client can send back what
// it has read.
Result<store::Pool> parse_pool(const std::string& name, std::string_view json);

std::string start_rate_text(const store::Pool& pool);

}  // namespace dkron::state
