#include "extensions/processor/http_delivery.h"

#include <algorithm>

#include "lib/base/clock.h"
#include "lib/base/text/go_text.h"
#include "lib/net/http/retry_after.h"

namespace dkron::processor {
namespace {

constexpr int kTooManyRequests = 429;
constexpr Duration kFirstPause = milliseconds(100);
constexpr std::size_t kResponseLimitBytes = std::size_t{64} * 1024;

}  // namespace

Result<net::FetchResult> deliver(net::FetchOptions request, const std::vector<std::string>& urls,
                                 bool is_idempotent, RetryWait& retry_wait) {
  const Duration start = system_clock().steady();
  Duration deadline = start + kDeliveryLimit;
  bool was_sent = false;
  request.on_connected = [&was_sent] { was_sent = true; };
  request.headers.emplace_back("Content-Type", "application/json");
  request.body_limit_bytes = kResponseLimitBytes;
  request.redirect_limit = 0;
  request.hides_url = request.uses_proxy = true;
  Error last{ErrorCode::InvalidArgument, "there is no URL"};
  bool is_throttled = false;
  Duration backoff = kFirstPause;
  for (int round = 1;; ++round, backoff = std::min(2 * backoff, kLongestBackoff)) {
    Duration pause = backoff;
    for (std::size_t i = 0; i < urls.size(); ++i) {
      // A server that hangs must leave time for the others.
      request.timeout = std::min(kDeliveryLimit, deadline - system_clock().steady()) /
                        static_cast<std::int64_t>(urls.size() - i);
      if (request.timeout <= Duration(0)) return fail(last);
      request.url = urls[i];
      was_sent = false;
      auto response = net::http_fetch(request);
      if (response && response->status != kTooManyRequests && response->status < 500)
        return response;
      last = response ? refusal_in(*response) : response.error();
      if (!response && was_sent && !is_idempotent) return fail(last);
      if (!response) continue;
      if (const auto requested = net::requested_pause(*response, system_clock().wall())) {
        is_throttled = true;
        deadline = start + kThrottlingLimit;
        pause = std::max(pause, *requested);
      }
    }
    if ((round == kDeliveryRounds && !is_throttled) || !retry_wait.wait(pause, deadline))
      return fail(last);
  }
}

Error refusal_in(const net::FetchResult& response) {
  constexpr std::size_t kQuotedBodyBytes = 300;
  return {ErrorCode::Unavailable, "the server responded with status " +
                                      std::to_string(response.status) + ": " +
                                      go::quote(response.body.substr(0, kQuotedBodyBytes))};
}

}  // namespace dkron::processor
