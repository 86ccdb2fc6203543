// A pool's limits in JSON, as requests, responses and job files have them. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/error.h"
#include "store.pb.h"

namespace dkron::state {

// The value that removes a limit. A pool stores that as 0, and responses show it so.
inline constexpr std::string_view kUnlimited = "unlimited";

// Reads and validates a pool. The read-only fields are ignored, so that a client can send back what
// it has read.
Result<store::Pool> parse_pool(const std::string& name, std::string_view json);

// Refuses a pool that parse_pool() has accepted, if it would lose a limit without saying so. 0 is
// valid only for a limit that `stored` lacks already, and a limit that holds back runs must not be
// omitted. `stored` is null for a new pool, and for a file.
Result<void> check_removed_limits(const std::string& name, std::string_view json,
                                  const store::Pool* stored, bool has_waiting_runs = false);
// `limit` is a field or a flag, and `removal` how that is set to kUnlimited.
std::string zero_limit_text(const std::string& pool, std::string_view limit,
                            std::string_view removal);

std::string start_rate_text(const store::Pool& pool);

}  // namespace dkron::state
