#include "lib/telemetry/span.h"

#include <charconv>
#include <cstdio>

namespace dkron::telemetry {
namespace {

// Lower-case digits only, as the recommendation wants them.
std::optional<std::uint64_t> read_hex(std::string_view digits) {
  if (digits.find_first_not_of("0123456789abcdef") != digits.npos) return std::nullopt;
  std::uint64_t value = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), value, 16);
  return value;
}

}  // namespace

std::string to_traceparent(const SpanContext& context) {
  char text[56];
  std::snprintf(text, sizeof text, "00-%016llx%016llx-%016llx-01",
                static_cast<unsigned long long>(context.trace_high),
                static_cast<unsigned long long>(context.trace_low),
                static_cast<unsigned long long>(context.span));
  return text;
}

// version-trace-span-flags: 2, 32, 16 and 2 digits.
std::optional<SpanContext> parse_traceparent(std::string_view text) {
  constexpr std::size_t kLength = 55;
  const bool has_form = text.size() >= kLength && text[2] == '-' && text[35] == '-' &&
                        text[52] == '-' && (text.size() == kLength || text[kLength] == '-');
  if (!has_form || !read_hex(text.substr(0, 2)) || text.starts_with("ff")) return std::nullopt;
  const auto high = read_hex(text.substr(3, 16));
  const auto low = read_hex(text.substr(19, 16));
  const auto span = read_hex(text.substr(36, 16));
  if (!high || !low || !span || (*high | *low) == 0 || *span == 0) return std::nullopt;
  return SpanContext{*high, *low, *span};
}

}  // namespace dkron::telemetry
