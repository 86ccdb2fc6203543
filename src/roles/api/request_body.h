// What the router does with a body that the route's handler does not read.
//
// Clients send `{}`, `null` or a whole job to such routes, so a body is refused only if the request
// would do something other than what the body asks. Pure functions, thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "lib/net/http/http.h"

namespace dkron::api {

struct BodyRule {
  bool is_read = false;                 // By the handler, which reports what it ignores.
  std::vector<std::string> switches{};  // Boolean query parameters. The body may set them too.
  std::vector<std::string> refused{};   // Fields that would change what the request means.
  std::string target{};                 // See RouteOptions.
};

// From the route's operation in openapi.json: `requestBody`, the query parameters,
// `x-refused-fields`, and `x-ignored-fields` for switches that Dkron 4 ignores in a body.
BodyRule find_body_rule(net::Method method, std::string_view pattern);

struct UnreadBody {
  std::vector<net::QueryParameter> parameters{};  // To be added to the query.
  std::vector<std::string> warnings{};
};

Result<UnreadBody> check_unread_body(const BodyRule& rule, const net::Request& request);

}  // namespace dkron::api
