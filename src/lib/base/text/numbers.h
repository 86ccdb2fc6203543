// Reads numbers from text and from bytes.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace dkron {

// Nullopt unless the whole text is a decimal number that fits into `Number`.
template <class Number = std::uint64_t>
std::optional<Number> whole_number(std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

// The decimal number at the start of the text, or zero.
template <class Number = std::uint64_t>
Number leading_number(std::string_view text) {
  Number number = 0;
  std::from_chars(text.begin(), text.end(), number);
  return number;
}

// Reads up to four bytes.
inline std::uint32_t big_endian(std::string_view bytes) {
  std::uint32_t value = 0;
  for (const char byte : bytes.substr(0, 4)) value = value << 8 | static_cast<std::uint8_t>(byte);
  return value;
}

}  // namespace dkron
