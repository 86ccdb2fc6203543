// ApiClient: the command line's side of the REST API. Blocking; one thread.
//
// With several addresses it picks a server by these rules:
//  1. It keeps using the server that handled the previous request.
//  2. Otherwise it tries the servers that are ready, in the order of the list, and then those that
//     only respond. A server without a leader may serve stale reads.
//  3. It sends a request other than GET to another server only if the request had no effect.
//
// A 2xx response is always dkron's own. A proxy's page, and a redirect that cannot be followed with
// the same method and credentials, are returned as a 421 whose body says what happened.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/time.h"
#include "lib/net/http/http_client.h"

namespace dkron::cli {

class ApiClient {
 public:
  // How long one of several servers may take to accept a connection or report its readiness.
  static constexpr Duration kProbeTimeout = seconds(2);

  // For https, as in net::FetchOptions; empty texts: the system's authorities, no certificate.
  struct TlsFiles {
    std::string trusted;
    std::string certificate;
    std::string key;
  };
  using Fetch = std::function<Result<net::FetchResult>(const net::FetchOptions&)>;
  // See api_addresses.h for `addresses`. If the list is invalid, every request fails and says why.
  explicit ApiClient(const std::string& addresses, TlsFiles tls = {},
                     Fetch fetch = net::http_fetch);

  // Appended to the error when a request gets no response: how the user can change the address.
  void set_advice(std::string advice) { advice_ = std::move(advice); }

  // For a command that makes many requests: those that closely follow one another share a
  // connection. So do the copies of this client, which must therefore stay on one thread.
  void keep_connections();

  // Gives the Authorization header for a server; empty: none. A request that has one does not
  // follow redirects.
  using Authorization = std::function<Result<std::string>(const std::string& base_url)>;
  void set_authorization(Authorization find) { find_authorization_ = std::move(find); }

  const std::string& trusted_file() const { return tls_.trusted; }
  void set_trusted_file(std::string file) { tls_.trusted = std::move(file); }

  // The server in use. Before the first request, that is the first one. May hold credentials.
  const std::string& base_url() const { return base_urls_[current_.value_or(0)]; }
  std::vector<std::string> base_urls() const { return base_urls_; }
  // The next request picks a server by rule 2.
  void forget_server() { current_.reset(); }
  // A client with the same settings that never uses another server than this one.
  ApiClient pinned_to(const std::string& base_url) const;

  // The answer, whatever its status; an Error when there is none. If several servers were tried and
  // one of them responded with 503, the answer is a 503 that gives the reason of each.
  Result<net::FetchResult> ask(const std::string& method, const std::string& path,
                               std::string body = {}, Duration timeout = seconds(30),
                               const net::Headers& headers = {}) const;
  // The body of a 2xx answer; else an Error with the server's own text.
  Result<std::string> call(const std::string& method, const std::string& path,
                           std::string body = {}, Duration timeout = seconds(30)) const;

  // A GET of a list, which may be far larger than other responses. Fails unless it is a complete
  // 2xx response.
  Result<net::FetchResult> get_list(const std::string& path) const;

  // As ask(), for a response that may be as large as a list.
  Result<net::FetchResult> ask_for_list(const std::string& method, const std::string& path,
                                        std::string body, Duration timeout = seconds(30)) const;

  // The body of a 2xx answer goes to `on_body` as it comes; false ends it. There is no limit in
  // time.
  Result<void> download(const std::string& path,
                        std::function<bool(std::string_view)> on_body) const;

  static bool is_success(const net::FetchResult& answer) {
    return answer.status >= 200 && answer.status < 300;
  }
  static std::string error_text(const net::FetchResult& answer);  // Of one that is no success.
  static ErrorDetail detail_of(const net::FetchResult& answer);   // Also of one that is no success.
  // The error with that text and that detail.
  static std::unexpected<Error> failure(const net::FetchResult& answer,
                                        ErrorCode code = ErrorCode::Internal) {
    return fail(code, error_text(answer), detail_of(answer));
  }

 private:
  class Failover;

  // The `url` of a request is its path.
  Result<net::FetchResult> send(net::FetchOptions request) const;
  Result<net::FetchResult> send_to_any(net::FetchOptions request) const;
  Result<net::FetchResult> send_to(std::size_t server, net::FetchOptions request) const;

  std::vector<std::string> base_urls_;
  mutable std::optional<std::size_t> current_;  // An index into base_urls_.
  // A hash of the last write whose outcome is unknown. It stays unknown if a repetition fails.
  mutable std::optional<std::size_t> unknown_write_;
  std::string advice_ = "Check the address, and that the server is running";
  TlsFiles tls_;
  Fetch fetch_;
  Authorization find_authorization_;
};

inline std::string take_body(net::FetchResult response) {
  return std::move(response.body);
}

}  // namespace dkron::cli
