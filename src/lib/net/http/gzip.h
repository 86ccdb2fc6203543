// Answers in gzip (RFC 1952), for those who accept it. Pure functions, thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "lib/net/http/http.h"

namespace dkron::net {

// Whether the client takes an answer with `Content-Encoding: gzip`; `gzip;q=0` is a no.
bool accepts_gzip(const Headers& request);

// Fast rather than small: about 100 MB a second.
std::string gzip(std::string_view text);

}  // namespace dkron::net
