// The Retry-After header of a response (RFC 9110, section 10.2.3). Pure and thread-safe.
#pragma once

#include <optional>
#include <string_view>

#include "lib/base/time.h"

namespace dkron::net {

inline constexpr Duration kRetryAfterLimit = hours(24);

// How long the server asks its client to wait, between zero and kRetryAfterLimit. The value is a
// number of seconds or an HTTP date. Nullopt if it is neither.
std::optional<Duration> retry_after(std::string_view header_value, Instant now);

}  // namespace dkron::net
