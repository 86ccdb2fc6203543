#include "extensions/executor/broker_url.h"

#include <algorithm>
#include <limits>

#include "lib/base/text/go_text.h"
#include "lib/net/http/http.h"
#include "lib/net/http/http_url.h"

namespace dkron::executor {
namespace {

// Removes the first `separator` and what follows it from `text`, and returns what followed.
std::optional<std::string_view> cut_url_tail(std::string_view* text, char separator) {
  const std::size_t at = text->find(separator);
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view tail = text->substr(at + 1);
  *text = text->substr(0, at);
  return tail;
}

bool decode_url_part(std::string_view raw, std::string* decoded) {
  return net::decode_segment(raw, decoded) && !decoded->contains('\0');
}

}  // namespace

std::string BrokerUrl::address() const {
  const bool is_ipv6 = host.contains(':');
  return (is_ipv6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<BrokerUrl> parse_broker_url(std::string_view text) {
  BrokerUrl url;
  if (const std::size_t end = text.find("://"); end != std::string_view::npos) {
    url.scheme = net::url_scheme(text);
    text.remove_prefix(end + 3);
  }
  cut_url_tail(&text, '#');
  url.query = cut_url_tail(&text, '?').value_or("");
  bool is_decoded = decode_url_part(cut_url_tail(&text, '/').value_or(""), &url.path);
  if (const std::size_t at = text.rfind('@'); at != std::string_view::npos) {
    std::string_view user = text.substr(0, at);
    if (const auto password = cut_url_tail(&user, ':'))
      is_decoded = is_decoded && decode_url_part(*password, &url.password.emplace());
    is_decoded = is_decoded && decode_url_part(user, &url.user.emplace());
    text.remove_prefix(at + 1);
  }
  if (!is_decoded) return invalid("url: invalid URL escape; write a percent sign as %25");

  const std::size_t colon = text.rfind(':');
  if (colon != std::string_view::npos && !text.ends_with(']')) {
    const std::string_view digits = text.substr(colon + 1);
    const std::int64_t port = go::parse_int(digits).value_or(0);
    if (!digits.empty() && (port < 1 || port > std::numeric_limits<std::uint16_t>::max()))
      return invalid("url: invalid port; if the password has /, ? or #, percent-encode them");
    url.port = static_cast<std::uint16_t>(port);
    text = text.substr(0, colon);
  }
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  if (std::ranges::any_of(text, [](unsigned char c) { return c <= ' '; }))
    return invalid("url: the host name has a blank or a control character");
  url.host = text.empty() ? "localhost" : text;
  return url;
}

}  // namespace dkron::executor
