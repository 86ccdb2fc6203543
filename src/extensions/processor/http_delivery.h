// Sends a processor's request, and repeats it while the server is overloaded or absent. Blocks.
#pragma once

#include <string>
#include <vector>

#include "lib/net/http/http_client.h"

namespace dkron::processor {

// For all tries together.
inline constexpr Duration kDeliveryLimit = seconds(10);
inline constexpr int kDeliveryRounds = 3;

// Each round tries the URLs in order, until one responds with a status other than 429 and 5xx.
// After a failure that the server may have seen, only an idempotent request is sent again.
Result<net::FetchResult> deliver(net::FetchOptions request, const std::vector<std::string>& urls,
                                 bool is_idempotent);

// The status and the beginning of the body.
Error refusal_in(const net::FetchResult& response);

}  // namespace dkron::processor
