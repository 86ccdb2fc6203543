#include "lib/cloud/throttling.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/text/ascii.h"
#include "lib/net/http/retry_after.h"

namespace dkron::cloud {
namespace {

// The names of errors end with their punctuation, because a resource can have such a name too.
constexpr std::array<std::string_view, 11> kThrottlingTexts = {
    "throttling:",          "throttlingexception",         "throttledexception",
    "requestlimitexceeded", "request limit exceeded",      "rate exceeded",
    "rate limit exceeded",  "toomanyrequestsexception",    "toomanyrequests:",
    "too many requests",    "too many concurrent attempts"};

}  // namespace

void Backoff::obey(const net::Headers& response_headers) {
  requested_ = net::retry_after(response_headers, system_clock().wall()).value_or(Duration(0));
}

Duration Backoff::next() {
  const auto jitter = system_random().below(static_cast<std::uint64_t>(step_.count()) / 2);
  const Duration wait = std::max(step_, std::exchange(requested_, Duration(0))) +
                        Duration(static_cast<Duration::rep>(jitter));
  step_ = std::min(2 * step_, longest_);
  total_ += wait;
  return wait;
}

bool is_throttling(int status, std::string_view error_text) {
  const std::string text = ascii_lower(error_text);
  return status == 429 || std::ranges::any_of(kThrottlingTexts, [&text](std::string_view part) {
           return text.contains(part);
         });
}

}  // namespace dkron::cloud
