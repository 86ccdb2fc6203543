// The link from an error of the API to the manual. It is a header (RFC 8288), because programs
// depend on the bodies of errors. Pure functions.
#pragma once

#include <string_view>

#include "lib/net/http/http.h"

namespace dkron::api {

// Adds `Link: <...>; rel="help"` if the response is an error. The link is relative to the request's
// undecoded `path`, so that it works below a proxy's prefix.
void add_help_link(std::string_view path, net::Response* response);

// The section about an outage that the message reports, or else `otherwise`. The CLI uses it too.
std::string_view help_section_of_outage(std::string_view message, std::string_view otherwise);

}  // namespace dkron::api
