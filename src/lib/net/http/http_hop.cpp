#include "lib/net/http/http_hop.h"

#include <algorithm>
#include <initializer_list>

#include "lib/net/http/http_url.h"

namespace dkron::net {
namespace {

bool is_header_among(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::any_of(names, [name](auto one) { return is_same_header(name, one); });
}

bool is_header_sent(std::string_view name, std::string_view value) {
  return !is_header_among(name, {"Content-Length", "Transfer-Encoding", "Trailer"}) &&
         !(value.empty() && is_header_among(name, {"Host", "User-Agent", "Accept-Encoding"}));
}

}  // namespace

bool asks_for_gzip(const Hop& hop) {
  return find_header(hop.headers, "Accept-Encoding").empty() &&
         find_header(hop.headers, "Range").empty() && hop.method != "HEAD";
}

std::vector<std::string> curl_header_lines(const Hop& hop) {
  std::vector<std::string> lines;
  if (asks_for_gzip(hop)) lines.emplace_back("Accept-Encoding: gzip");
  // "Name:" suppresses a header that libcurl would add, and "Name;" sends an empty value.
  for (const char* name : {"Accept", "Content-Type", "Expect", "Proxy-Connection", "TE"}) {
    const auto is_given = [name](const auto& header) { return is_same_header(header.first, name); };
    if (std::ranges::none_of(hop.headers, is_given)) lines.push_back(std::string(name) + ":");
  }
  for (const auto& [name, value] : hop.headers) {
    if (!is_header_sent(name, value)) continue;
    lines.push_back(name);
    lines.back().append(value.empty() ? ";" : ": ").append(value);
  }
  if (!hop.referer.empty() && find_header(hop.headers, "Referer").empty())
    lines.push_back("Referer: " + hop.referer);
  return lines;
}

// Go announces an empty body for the methods that normally have one.
bool announces_body(const Hop& hop) {
  const std::string_view method = hop.method;
  return hop.has_body ? method != "HEAD" : method == "POST" || method == "PUT" || method == "PATCH";
}

std::string format_request(const Hop& hop, std::string_view host, std::string_view body) {
  constexpr std::size_t kUsualHeadBytes = 447;
  const std::string target = escaped_target(hop.url);
  const std::string_view given_host = find_header(hop.headers, "Host");
  std::string text;
  text.reserve(kUsualHeadBytes + body.size());
  text.append(hop.method).append(target.starts_with('/') ? " " : " /").append(target);
  text.append(" HTTP/1.1\r\nHost: ").append(given_host.empty() ? host : given_host);
  if (asks_for_gzip(hop)) text.append("\r\nAccept-Encoding: gzip");
  for (const auto& [name, value] : hop.headers) {
    if (is_header_sent(name, value) && !is_same_header(name, "Host"))
      text.append("\r\n").append(name).append(value.empty() ? ":" : ": ").append(value);
  }
  const bool has_length = announces_body(hop);
  if (has_length) text.append("\r\nContent-Length: ").append(std::to_string(body.size()));
  text.append("\r\n\r\n");
  if (has_length) text.append(body);
  return text;
}

bool is_followed(const FetchOptions& options, const Hop& hop, int status) {
  if (options.redirect_limit <= 0) return false;
  if (status == 307 || status == 308) return true;
  if (options.keeps_body || status < 301 || status > 303) return false;
  return status == 303 || !options.keeps_method || hop.method == "GET" || hop.method == "HEAD";
}

Hop follow_redirect(Hop hop, int status, std::string url) {
  const bool repeats = status == 307 || status == 308;
  if (!repeats) {
    if (hop.method != "HEAD") hop.method = "GET";
    hop.has_body = false;
  }
  const std::string from = url_host(hop.url);
  const std::string to = url_host(url);
  const bool is_same_domain = to == from || to.ends_with("." + from);
  std::erase_if(hop.headers, [&](const auto& header) {
    const std::string& name = header.first;
    if (is_same_header(name, "Host")) return to != from;
    if (is_header_among(name, {"Authorization", "Cookie", "Cookie2", "Www-Authenticate",
                               "Proxy-Authorization", "Proxy-Authenticate", "Webhook-Signature"}))
      return !is_same_domain;
    return !repeats && is_header_among(name, {"Content-Type", "Content-Encoding",
                                              "Content-Language", "Content-Location"});
  });
  const bool is_downgrade = url_scheme(hop.url) == "https" && url_scheme(url) == "http";
  // The path and the query may hold a token, so another server learns only the origin.
  const bool is_same_server = to == from && url_port(url) == url_port(hop.url);
  const std::string target = is_same_server ? escaped_target(hop.url) : "/";
  hop.referer = is_downgrade ? "" : url_origin(hop.url) + target;
  hop.url = std::move(url);
  return hop;
}

}  // namespace dkron::net
