// Sends a processor's request, and repeats it while the server is overloaded or absent. Blocks.
#pragma once

#include <string>
#include <vector>

#include "extensions/processor/retry_wait.h"
#include "lib/net/http/http_client.h"

namespace dkron::processor {

// For all tries together, unless a server throttles them.
inline constexpr Duration kDeliveryLimit = seconds(10);
inline constexpr int kDeliveryRounds = 3;

// Each round tries the URLs in order, until one responds with a status other than 429 and 5xx.
// After status 429 or a Retry-After header, the rounds continue for up to kThrottlingLimit.
// After a failure that the server may have seen, only an idempotent request is sent again.
Result<net::FetchResult> deliver(net::FetchOptions request, const std::vector<std::string>& urls,
                                 bool is_idempotent, RetryWait& retry_wait);

// The status and the beginning of the body.
Error refusal_in(const net::FetchResult& response);

}  // namespace dkron::processor
