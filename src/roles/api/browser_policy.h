// BrowserPolicy: which web pages may call the API, and by which host names.
//
// A browser sends a page's requests to any server that the user's machine can reach, so the server
// must refuse them. Other clients send none of the headers that are checked here, except Host. An
// immutable value.
#pragma once

#include <string>
#include <vector>

#include "lib/base/error.h"
#include "lib/net/http/http.h"

namespace dkron::api {

struct BrowserPolicy {
  // As in config::Security. An empty list allows no other origin, but every host.
  std::vector<std::string> allowed_origins{};
  std::vector<std::string> allowed_hosts{};

  // Forbidden, with the setting that would allow the request. Links from other sites may lead to a
  // route that `is_page`.
  Result<void> check(const net::Request& request, bool is_page) const;
  // The value of Access-Control-Allow-Origin for a request that check() has accepted.
  std::string cors_origin(const net::Request& request) const;
};

// Whether a page of another origin sent the request.
bool is_cross_origin(const net::Request& request);

}  // namespace dkron::api
