// The address of the source's API, and of its leader. Pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace dkron::migrate {

// Drops what a browser's address bar adds: the page of the web UI or the API route, the query and
// the fragment. The path prefix of a proxy stays.
std::string api_address_of(std::string_view address);

// `base_url` with the host of `leader`, the response to GET /v1/leader. Dkron 4 does not advertise
// HTTP ports, so the port is a guess that the caller must verify.
std::optional<std::string> guess_leader_url(std::string_view base_url, std::string_view leader);

}  // namespace dkron::migrate
