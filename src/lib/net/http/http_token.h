// Whether a text is a token of HTTP (RFC 9110 5.6.2), as names of headers and methods are.
#pragma once

#include <algorithm>
#include <string_view>

namespace dkron::net {

inline bool is_token(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](char c) {
    const bool is_word = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    return is_word ||
           (c != '\0' && std::string_view("!#$%&'*+-.^_`|~").find(c) != std::string_view::npos);
  });
}

}  // namespace dkron::net
