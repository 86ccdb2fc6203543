// The Retry-After header of a response (RFC 9110, section 10.2.3). Pure and thread-safe.
#pragma once

#include <optional>

#include "lib/base/time.h"
#include "lib/net/http/http_client.h"

namespace dkron::net {

inline constexpr Duration kRetryAfterLimit = hours(24);

// How long the server asks its client to wait, between zero and kRetryAfterLimit. The value is a
// number of seconds or an HTTP date. Nullopt if it is neither. The two clocks may differ, so a date
// is relative to the Date header, and to `now` only without one.
std::optional<Duration> retry_after(const Headers& headers, Instant now);

// Nullopt unless the response throttles the client: by status 429, or by 5xx with Retry-After.
std::optional<Duration> requested_pause(const FetchResult& response, Instant now);

}  // namespace dkron::net
