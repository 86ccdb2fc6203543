#include "lib/net/http/retry_after.h"

#include <curl/curl.h>

#include <algorithm>
#include <cstdint>
#include <string>

#include "lib/base/text/go_text.h"
#include "lib/base/text/numbers.h"

namespace dkron::net {
namespace {

constexpr std::int64_t kRetryAfterLimitSeconds = kRetryAfterLimit / seconds(1);

// The standard allows only whole seconds, but rate limiters also send fractions.
std::optional<Duration> parse_delay_seconds(std::string_view text) {
  constexpr std::size_t kNanosecondDigits = 9;
  const std::size_t point = std::min(text.find('.'), text.size());
  const std::string whole(text.substr(0, point));
  std::string fraction(text.substr(std::min(point + 1, text.size())));
  const std::string digits = whole + fraction;
  if (digits.empty() || digits.find_first_not_of("0123456789") != std::string::npos)
    return std::nullopt;
  const auto count = whole_number<std::int64_t>("0" + whole).value_or(kRetryAfterLimitSeconds);
  if (count >= kRetryAfterLimitSeconds) return kRetryAfterLimit;
  fraction.resize(kNanosecondDigits, '0');
  return seconds(count) + Duration(whole_number<std::int64_t>(fraction).value_or(0));
}

std::optional<std::int64_t> parse_header_date(std::string_view text) {
  const std::int64_t date = curl_getdate(std::string(text).c_str(), nullptr);
  return date < 0 ? std::nullopt : std::optional(date);
}

}  // namespace

std::optional<Duration> retry_after(const Headers& headers, Instant now) {
  const std::string text(go::trim_space(find_header(headers, "Retry-After")));
  if (const auto delay = parse_delay_seconds(text)) return delay;
  const auto date = parse_header_date(text);
  if (!date) return std::nullopt;
  const auto sent = parse_header_date(find_header(headers, "Date")).value_or(now.unix_seconds());
  return seconds(std::clamp<std::int64_t>(*date - sent, 0, kRetryAfterLimitSeconds));
}

std::optional<Duration> requested_pause(const FetchResult& response, Instant now) {
  constexpr int kTooManyRequests = 429;
  const auto pause = retry_after(response.headers, now);
  if (response.status == kTooManyRequests) return pause.value_or(Duration(0));
  return response.status >= 500 ? pause : std::nullopt;
}

}  // namespace dkron::net
