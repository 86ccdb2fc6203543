#include "extensions/executor/shell/memory_limit.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron::executor {
namespace {

// 0 for an unknown one.
double unit_bytes(std::string_view unit) {
  if (unit.empty() || unit == "B" || unit == "BYTES") return 1;
  if (unit == "K" || unit == "KB") return 1024.0;
  if (unit == "M" || unit == "MB") return 1024.0 * 1024;
  if (unit == "G" || unit == "GB") return 1024.0 * 1024 * 1024;
  if (unit == "T" || unit == "TB") return 1024.0 * 1024 * 1024 * 1024;
  return 0;
}

constexpr const char* kNotPositive = "memory limit must be greater than 0";
constexpr const char* kTooLarge = "memory limit too large or causes overflow";

}  // namespace

Result<std::uint64_t> parse_memory_limit(std::string_view text) {
  const std::string value = ascii_upper(go::trim_space(text));
  if (const auto bytes = go::parse_int(value)) {
    if (*bytes <= 0) return invalid(kNotPositive);
    return static_cast<std::uint64_t>(*bytes);
  }
  const std::size_t digits = std::min(value.find_first_not_of("0123456789."), value.size());
  if (digits == 0) return invalid("invalid memory limit format: " + value);
  const std::string number = value.substr(0, digits);
  const std::string unit = value.substr(digits);
  double amount = 0;
  const auto [number_end, error] =
      std::from_chars(number.data(), number.data() + number.size(), amount);
  if (error == std::errc::invalid_argument || number_end != number.data() + number.size()) {
    return invalid("invalid numeric value in memory limit: " + number);
  }
  if (number.find_first_of("123456789") == number.npos) return invalid(kNotPositive);
  if (unit_bytes(unit) == 0) {
    return invalid("unsupported memory unit: " + unit + " (supported: B, KB, MB, GB, TB)");
  }
  const double limit = amount * unit_bytes(unit);
  const bool overflows = error == std::errc::result_out_of_range &&
                         number.find_first_of("123456789") < number.find('.');
  if (overflows || limit >= std::ldexp(1.0, 63)) return invalid(kTooLarge);
  if (limit < 1) return invalid("memory limit must be at least 1 byte");
  return static_cast<std::uint64_t>(limit);
}

}  // namespace dkron::executor
