#include "extensions/processor/http_delivery.h"

#include <algorithm>
#include <thread>

#include "lib/base/clock.h"
#include "lib/base/text/go_text.h"

namespace dkron::processor {
namespace {

constexpr int kTooManyRequests = 429;
constexpr Duration kFirstPause = milliseconds(100);
constexpr std::size_t kResponseLimitBytes = std::size_t{64} * 1024;

Duration requested_pause(const net::FetchResult& response) {
  const auto count = go::parse_int(net::find_header(response.headers, "Retry-After")).value_or(0);
  return seconds(std::clamp<std::int64_t>(count, 0, 3'600));
}

}  // namespace

Result<net::FetchResult> deliver(net::FetchOptions request, const std::vector<std::string>& urls,
                                 bool is_idempotent) {
  const Duration deadline = system_clock().steady() + kDeliveryLimit;
  bool was_sent = false;
  request.on_connected = [&was_sent] { was_sent = true; };
  request.headers.emplace_back("Content-Type", "application/json");
  request.body_limit_bytes = kResponseLimitBytes;
  request.redirect_limit = 0;
  request.hides_url = request.uses_proxy = true;
  Error last{ErrorCode::InvalidArgument, "there is no URL"};
  Duration pause = kFirstPause;
  for (int round = 1;; ++round) {
    for (std::size_t i = 0; i < urls.size(); ++i) {
      // A server that hangs must leave time for the others.
      request.timeout =
          (deadline - system_clock().steady()) / static_cast<std::int64_t>(urls.size() - i);
      if (request.timeout <= Duration(0)) return fail(last);
      request.url = urls[i];
      was_sent = false;
      auto response = net::http_fetch(request);
      if (response && response->status != kTooManyRequests && response->status < 500)
        return response;
      last = response ? refusal_in(*response) : response.error();
      if (!response && was_sent && !is_idempotent) return fail(last);
      if (response) pause = std::max(pause, requested_pause(*response));
    }
    if (round == kDeliveryRounds || system_clock().steady() + pause >= deadline) return fail(last);
    std::this_thread::sleep_for(pause);
    pause *= 2;
  }
}

Error refusal_in(const net::FetchResult& response) {
  constexpr std::size_t kQuotedBodyBytes = 300;
  return {ErrorCode::Unavailable, "the server responded with status " +
                                      std::to_string(response.status) + ": " +
                                      go::quote(response.body.substr(0, kQuotedBodyBytes))};
}

}  // namespace dkron::processor
