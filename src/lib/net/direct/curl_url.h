// What libcurl's transfers derive from a URL, for requests that they do not carry. Thread-safe.
#pragma once

#include <string>

namespace dkron::net {

// The value of the Host header.
std::string host_header_of(const std::string& url);

// Where a Location header leads. Like Go, it removes "." and ".." from the path. A location that
// is malformed is returned as it is.
std::string resolve_location(const std::string& url, const std::string& location);

}  // namespace dkron::net
