// ApiClient: the command line's side of the REST API. Blocking.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "base/time.h"
#include "net/http_client.h"

namespace dkron::cli {

class ApiClient {
 public:
  // For https, as in net::FetchOptions; empty texts: the system's authorities, no certificate.
  struct TlsFiles {
    std::string trusted;
    std::string certificate;
    std::string key;
  };
  // `address`: "http://host:port", "host:port" or ":port"; what is missing is http and 127.0.0.1.
  explicit ApiClient(const std::string& address, TlsFiles tls = {});

  // Appended to the error when a request gets no response: how the user can change the address.
  void set_advice(std::string advice) { advice_ = std::move(advice); }

  const std::string& base_url() const { return base_url_; }

  // The answer, whatever its status; an Error when there is none.
  Result<net::FetchResult> ask(const std::string& method, const std::string& path,
                               std::string body = {}, Duration timeout = seconds(30),
                               const net::Headers& headers = {}) const;
  // The body of a 2xx answer; else an Error with the server's own text.
  Result<std::string> call(const std::string& method, const std::string& path,
                           std::string body = {}, Duration timeout = seconds(30)) const;

  // The body of a 2xx answer goes to `on_body` as it comes; false ends it. There is no limit in
  // time.
  Result<void> download(const std::string& path,
                        std::function<bool(std::string_view)> on_body) const;

  static bool is_success(const net::FetchResult& answer) {
    return answer.status >= 200 && answer.status < 300;
  }
  static std::string error_text(const net::FetchResult& answer);  // Of one that is no success.

 private:
  net::FetchOptions options(const std::string& path) const;
  tl::unexpected<Error> request_failed(const Error& cause) const;

  std::string base_url_;
  std::string advice_ = "Check the address, and that the server is running";
  TlsFiles tls_;
};

}  // namespace dkron::cli
