// CloudSession: one look-up at a cloud, from its first request to the error that people read.
//
// Its requests share a deadline, have a limited answer and follow no redirect, since they carry
// credentials. What was named a secret stands in no error, whoever repeats it. Blocking; made by a
// provider for one call and used by its thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/cloud/query.h"
#include "lib/net/http/http.h"

namespace dkron::cloud {

// The value of a variable, "" when it is not set. A parameter, so that tests need not change the
// process's own.
using Environment = std::function<std::string(const char* name)>;
std::string process_environment(const char* name);

// `{"error":{"code":"X","message":"y"}}` and the like as "X: y"; "" for anything else.
std::string explain_json_error(std::string_view body);

struct CloudRequest {
  std::string what;  // Begins the errors: "error listing instances".
  std::string url;
  std::string method = "GET";
  net::Headers headers = {};
  std::string body = {};
  // That of this machine: never by a proxy, and away from that cloud nobody answers, so it is
  // waited for kMetadataTimeout only.
  bool is_metadata = false;
  // Reads "code: message" out of the body of a refusal; "" when it holds none.
  std::string (*explain)(std::string_view body) = &explain_json_error;
};

inline constexpr Duration kMetadataTimeout = seconds(4);

class CloudSession {
 public:
  // Errors begin with "<name>: ". `query` outlives the session.
  CloudSession(std::string name, const Query& query, Environment environment);

  // A key of the query, else the first of these variables that is set, else "".
  std::string setting(std::string_view key,
                      std::initializer_list<const char*> variables = {}) const;

  // The body of an answer with status 200. Unavailable for another status, with what the service
  // says of it (`403 AuthorizationFailed: ...`); TooLarge; Timeout. Throttling is
  // RateLimited, unless Query::wait_out outlasts it.
  Result<std::string> fetch(const CloudRequest& request) const;

  void add_secret(std::string text);

  std::unexpected<Error> failed(ErrorCode code, const std::string& text) const;

 private:
  Result<std::string> fetch_once(const CloudRequest& request, Backoff* backoff) const;
  bool wait_out(Backoff* backoff, const Error& error) const;
  std::string without_secrets(std::string text) const;
  std::string show_answer(const CloudRequest& request, std::string body) const;

  std::string name_;
  const Query& query_;
  Environment environment_;
  std::vector<std::string> secrets_;
  mutable Duration deadline_extension_{0};  // The time spent in Query::wait_out.
};

// The error, and what to do about it.
std::unexpected<Error> fail_with_hint(const Error& error, const std::string& hint);

// Takes the address of an API apart: "https://api.example.com:8443" and "/path?query" ("/" when it
// has none). The host is in small letters and without the port that goes without saying, as in a
// Host header. InvalidArgument for anything but http and https, and for user names.
struct ApiUrl {
  std::string origin;
  std::string host;  // "api.example.com:8443"
  std::string path;
};
Result<ApiUrl> split_api_url(std::string_view url);

}  // namespace dkron::cloud
