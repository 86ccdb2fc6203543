// Whether a text is a token of HTTP (RFC 9110 5.6.2), as names of headers and methods are.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace dkron::net {

inline bool is_token(std::string_view text) {
  static constexpr auto kIsAllowed = [] {
    std::array<bool, 256> is_allowed{};
    for (char c = '!'; c <= '~'; ++c) {
      is_allowed[static_cast<unsigned char>(c)] =
          std::string_view(R"x("(),/:;<=>?@[\]{})x").find(c) == std::string_view::npos;
    }
    return is_allowed;
  }();
  return !text.empty() && std::ranges::all_of(text, [](unsigned char c) { return kIsAllowed[c]; });
}

}  // namespace dkron::net
