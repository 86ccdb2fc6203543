#include "lib/net/http/retry_after.h"

#include <curl/curl.h>

#include <algorithm>
#include <cstdint>
#include <string>

#include "lib/base/text/go_text.h"
#include "lib/base/text/numbers.h"

namespace dkron::net {

std::optional<Duration> retry_after(std::string_view header_value, Instant now) {
  constexpr std::int64_t kLimitSeconds = kRetryAfterLimit / seconds(1);
  const std::string text(go::trim_space(header_value));
  if (text.empty()) return std::nullopt;
  if (text.find_first_not_of("0123456789") == std::string::npos) {
    const auto count = whole_number<std::int64_t>(text).value_or(kLimitSeconds);
    return seconds(std::min(count, kLimitSeconds));
  }
  const std::int64_t date = curl_getdate(text.c_str(), nullptr);
  if (date < 0) return std::nullopt;
  return seconds(std::clamp<std::int64_t>(date - now.unix_seconds(), 0, kLimitSeconds));
}

}  // namespace dkron::net
