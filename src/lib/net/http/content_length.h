// The rules for a response's Content-Length that libcurl lacks. Pure functions, thread-safe.
#pragma once

#include <cstdint>
#include <optional>

#include "lib/net/http/http.h"

namespace dkron::net {

// libcurl would use the last one, and return a body that may be cut.
bool has_conflicting_lengths(const Headers& headers);

// With any Transfer-Encoding but `chunked`, libcurl reads until the server closes the connection.
// A server that says `identity` means none, and may keep it open. Returns that body's length.
std::optional<std::uint64_t> find_ignored_length(int status, const Headers& headers);

}  // namespace dkron::net
