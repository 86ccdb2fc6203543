// The routes of managed credentials. All need an administrator, and run on the main loop.
#pragma once

#include <cstdint>
#include <string>

#include "coordination/trust/authority.h"
#include "lib/base/text/json_writer.h"
#include "roles/api/handlers.h"

namespace dkron::api {

// The handler is called only if `services.authority` is set.
void add_managed_route(Router& router, const Services& services, net::Method method,
                       const std::string& pattern, Handler handler);
void add_join_token_routes(Router& router, const Services& services);

// An object with the fields "role" and "tags", which is left open for further fields.
JsonWriter grant_json(const store::NodeIdentity& identity);
std::string granted_tags_json(const store::NodeIdentity& identity);

inline std::string unix_time_text(std::int64_t unix_seconds) {
  return format_rfc3339(Instant::nearest(unix_seconds, 0));
}

}  // namespace dkron::api
