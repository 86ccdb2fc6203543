// The link from an error of the API to the manual. It is a header (RFC 8288), because programs
// depend on the bodies of errors. Pure functions.
#pragma once

#include <string_view>

#include "lib/base/error_detail.h"
#include "lib/net/http/http.h"

namespace dkron::api {

// Adds `Link: <...>; rel="help"` to an error. The link is relative to the request's undecoded
// `path`, so that it works below a proxy's prefix.
void add_help_link(std::string_view path, ErrorDetail detail, net::Response* response);
// The section about the outage that an error reports, or else `otherwise`. The CLI uses it too.
std::string_view help_section_of_outage(ErrorDetail detail, std::string_view otherwise);

}  // namespace dkron::api
