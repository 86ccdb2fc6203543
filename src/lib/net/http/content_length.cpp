#include "lib/net/http/content_length.h"

#include <algorithm>
#include <string_view>

#include "lib/base/text/go_text.h"

namespace dkron::net {

bool has_conflicting_lengths(const Headers& headers) {
  const std::string_view first = find_header(headers, "Content-Length");
  return std::ranges::any_of(headers, [first](const auto& header) {
    return is_same_header(header.first, "Content-Length") && header.second != first;
  });
}

std::optional<std::uint64_t> find_ignored_length(int status, const Headers& headers) {
  bool has_identity = false;
  for (const auto& [name, value] : headers) {
    if (!is_same_header(name, "Transfer-Encoding")) continue;
    has_identity = is_same_header(value, "identity") || is_same_header(value, "none");
    if (!has_identity) break;
  }
  const bool has_body = status >= 200 && status != 204 && status != 304;
  if (!has_identity || !has_body || has_conflicting_lengths(headers)) return std::nullopt;
  const auto length = go::parse_int(find_header(headers, "Content-Length"));
  if (!length || *length < 0) return std::nullopt;
  return static_cast<std::uint64_t>(*length);
}

}  // namespace dkron::net
