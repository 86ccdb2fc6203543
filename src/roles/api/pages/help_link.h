// The link from an error of the API to the manual. It is a header (RFC 8288), because programs
// depend on the bodies of errors. A pure function.
#pragma once

#include <string_view>

#include "lib/net/http/http.h"

namespace dkron::api {

// Adds `Link: <...>; rel="help"` if the response is an error. The link is relative to the request's
// undecoded `path`, so that it works below a proxy's prefix.
void add_help_link(std::string_view path, net::Response* response);

}  // namespace dkron::api
