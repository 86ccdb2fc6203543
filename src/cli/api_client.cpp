#include "cli/api_client.h"

namespace dkron::cli {

ApiClient::ApiClient(const std::string& address, TlsFiles tls)
    : base_url_(address), tls_(std::move(tls)) {
  if (base_url_.find("://") == std::string::npos) {
    base_url_ = "http://" + std::string(base_url_.starts_with(":") ? "127.0.0.1" : "") + base_url_;
  }
  while (base_url_.ends_with('/')) base_url_.pop_back();
}

net::FetchOptions ApiClient::options(const std::string& path) const {
  net::FetchOptions options;
  options.url = base_url_ + path;
  options.ca_file = tls_.trusted;
  options.certificate_file = tls_.certificate;
  options.key_file = tls_.key;
  return options;
}

tl::unexpected<Error> ApiClient::request_failed(const Error& cause) const {
  // Credentials in the address must not be printed.
  std::string address = base_url_;
  const std::size_t scheme_end = address.find("://");
  if (const std::size_t at = address.rfind('@'); at != address.npos && at > scheme_end)
    address.erase(scheme_end + 3, at - scheme_end - 2);
  const std::string what = cause.code == ErrorCode::Unavailable
                               ? "cannot reach the HTTP API at " + address
                               : "the request to the HTTP API at " + address + " failed";
  return fail(ErrorCode::Unavailable, what + ": " + cause.message + ". " + advice_);
}

Result<net::FetchResult> ApiClient::ask(const std::string& method, const std::string& path,
                                        std::string body, Duration timeout,
                                        const net::Headers& headers) const {
  net::FetchOptions options = this->options(path);
  options.method = method;
  options.timeout = timeout;
  options.body = std::move(body);
  options.headers.insert(options.headers.end(), headers.begin(), headers.end());
  if (!options.body.empty()) options.headers.emplace_back("Content-Type", "application/json");
  auto answer = net::http_fetch(options);
  if (!answer) return request_failed(answer.error());
  return answer;
}

Result<std::string> ApiClient::call(const std::string& method, const std::string& path,
                                    std::string body, Duration timeout) const {
  auto answer = ask(method, path, std::move(body), timeout);
  if (!answer) return fail(answer.error());
  if (!is_success(*answer)) return fail(ErrorCode::Internal, error_text(*answer));
  return std::move(answer->body);
}

Result<void> ApiClient::download(const std::string& path,
                                 std::function<bool(std::string_view)> on_body) const {
  net::FetchOptions options = this->options(path);
  options.timeout = Duration(0);
  options.on_body = std::move(on_body);
  const auto answer = net::http_fetch(options);
  if (!answer) return request_failed(answer.error());
  if (!is_success(*answer)) return fail(ErrorCode::Internal, error_text(*answer));
  return {};
}

std::string ApiClient::error_text(const net::FetchResult& answer) {
  return answer.body.empty() ? "the server responded with status " + std::to_string(answer.status)
                             : answer.body;
}

}  // namespace dkron::cli
