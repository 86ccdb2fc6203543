// Hop: one request of an HTTP exchange, and the rules of Go's client for its headers and for the
// request that follows a redirect. For net/ only. Pure functions, thread-safe.
#pragma once

#include <string>
#include <vector>

#include "lib/net/http/http.h"
#include "lib/net/http/http_client.h"

namespace dkron::net {

struct Hop {
  std::string method;
  std::string url;
  Headers headers;
  bool has_body = false;
  std::string referer;  // Set by a redirect. A Referer in `headers` takes precedence.
};

// Whether the client itself asks for gzip. Only then does it decompress the response.
bool asks_for_gzip(const Hop& hop);

// The headers in the notation of CURLOPT_HTTPHEADER. The caller's Content-Length, Transfer-Encoding
// and Trailer are dropped, because only the client knows how it frames the body.
std::vector<std::string> curl_header_lines(const Hop& hop);
// Whether the request has a Content-Length.
bool announces_body(const Hop& hop);
// The bytes that libcurl sends for a first hop. `host` is used unless the hop has a Host header.
std::string format_request(const Hop& hop, std::string_view host, std::string_view body);

// Whether a response with this status is a redirect that the options let the request follow.
bool is_followed(const FetchOptions& options, const Hop& hop, int status);

// 301 to 303 continue as GET without a body, and 307 and 308 repeat the request. Credentials are
// not sent to another domain.
Hop follow_redirect(Hop hop, int status, std::string url);

}  // namespace dkron::net
