// Checks of a URL before a request, with the error texts of Go's net/url and net/http.
//
// Free functions; thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/error.h"

namespace dkron::net {

// What url.Parse refuses: `parse "::::": missing protocol scheme`. What the transport refuses is
// without the prefix: `unsupported protocol scheme "ftp"`, `http: no Host in request URL`.
Result<void> check_url_syntax(std::string_view url);
Result<void> check_url_target(std::string_view url);

// "https://user:secret@host/" -> "https://user:***@host/", for messages.
std::string without_password(std::string_view url);

// "https://user:secret@host:8080/token" -> "https://host:8080"; "" when there is no host.
std::string url_origin(std::string_view url);
void append_url_origin(std::string_view url, std::string* text);

// Path and query as Go sends them: the path with everything escaped that a URL cannot hold, and the
// query with its blanks escaped.
std::string escaped_target(std::string_view url);
// Go splits an authority at its last `@`, and libcurl at the first. This escapes all but the last.
std::string with_escaped_user(std::string_view url);
// The URL with that user and that target, and without a fragment.
std::string with_escaped_target(std::string_view url);

// In lower case; "" when there is none.
std::string url_scheme(std::string_view url);
// The port in the URL, or else "443" for https and "80" for any other scheme.
std::string url_port(std::string_view url);

// Host of "http://user@host:80/x", lower case, without port and brackets.
std::string url_host(std::string_view url);

}  // namespace dkron::net
