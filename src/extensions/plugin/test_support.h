// For the tests of the wire formats.
#pragma once

#include <string>
#include <string_view>

namespace dkron::plugin {

// Spaces are ignored.
inline std::string from_hex(std::string_view text) {
  std::string digits(text);
  std::erase(digits, ' ');
  std::string bytes;
  for (std::size_t i = 0; i < digits.size(); i += 2)
    bytes += static_cast<char>(std::stoi(digits.substr(i, 2), nullptr, 16));
  return bytes;
}

}  // namespace dkron::plugin
