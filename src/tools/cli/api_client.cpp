#include "tools/cli/api_client.h"

#include <memory>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/error_detail.h"
#include "lib/base/file.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/unknown_outcome.h"
#include "lib/net/http/http_session.h"
#include "lib/net/tls/certificate_check.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/credentials.h"

namespace dkron::cli {
namespace {

using Response = Result<net::FetchResult>;

constexpr const char* kErrorCodeHeader = "X-Dkron-Error-Code";
constexpr const char* kErrorDetailHeader = "X-Dkron-Error-Detail";
constexpr int kUnauthorized = 401;
constexpr int kForbidden = 403;
constexpr int kMisdirected = 421;
constexpr int kServiceUnavailable = 503;
constexpr int kBadGateway = 502;
constexpr int kGatewayTimeout = 504;
constexpr Duration kIdleConnectionLimit = milliseconds(500);

struct KeptConnection {
  net::HttpSession session;
  Duration used_at{0};
};

std::string describe_failure(const std::string& base_url, const Error& cause) {
  const std::string address = without_credentials(base_url);
  const std::string what = cause.code == ErrorCode::Unavailable
                               ? "cannot reach the HTTP API at " + address
                               : "the request to the HTTP API at " + address + " failed";
  const std::string port(implied_port(base_url));
  if (port.empty()) return what + ": " + cause.message;
  return what + ": " + cause.message + " (the address has no port, so port " + port +
         " was used; dkron listens on 8080 by default)";
}

std::string clock_advice(const std::string& certificate_file, const char* otherwise) {
  constexpr std::size_t kCertificateFileLimitBytes = 16'384;  // Not a bundle of unrelated CAs.
  const auto fault = net::find_validity_fault(
      read_file(certificate_file, kCertificateFileLimitBytes).value_or(""));
  return "This machine's clock reads " +
         format_rfc3339(Instant::nearest(system_clock().wall().unix_seconds(), 0)) + ". " +
         (fault ? "In " + certificate_file + ", " + *fault : otherwise);
}

// Empty unless the failure suggests that the TLS settings or clocks of client and server differ.
std::string tls_advice(const std::string& base_url, const ApiClient::TlsFiles& tls,
                       const Error& cause) {
  const auto mentions = [&cause](std::string_view text) {
    return cause.message.find(text) != std::string::npos;
  };
  if (cause.detail == ErrorDetail::CertificateNotCurrent) {
    return clock_advice(tls.trusted,
                        "Correct the clock here or on the server. A server with managed "
                        "credentials then renews its certificate; any other may need a new one");
  }
  // These are OpenSSL's words.
  if (mentions("alert certificate expired") || mentions("alert bad certificate"))
    return clock_advice(tls.certificate, "Check the server's clock, and the client certificate");
  if (cause.detail == ErrorDetail::UnknownAuthority)
    return "Set --trusted-ca-file or DKRON_TRUSTED_CA_FILE to the certificate of the server's CA";
  if (base_url.starts_with("http://") && cause.detail == ErrorDetail::ConnectionClosed)
    return "If the server uses TLS, start the address with https://";
  return {};
}

net::Headers error_headers(ErrorCode code, ErrorDetail detail) {
  return {{kErrorCodeHeader, std::string(to_string(code))},
          {kErrorDetailHeader, std::string(to_string(detail))}};
}

// A server also responds with 503 to a write that may have been committed.
bool is_refused_without_effect(const net::FetchResult& response) {
  const ErrorDetail detail = ApiClient::detail_of(response);
  return detail == ErrorDetail::NoLeader || detail == ErrorDetail::Fenced;
}

// Every server, also of Dkron 4, names itself in its responses to API requests. Probes and metrics
// lack the header, so a read is refused only if it returns a web page.
bool is_foreign_success(const net::FetchOptions& request, const net::FetchResult& response) {
  if (!ApiClient::is_success(response) || !net::find_header(response.headers, "X-Whom").empty())
    return false;
  return request.method != "GET" ||
         net::find_header(response.headers, "Content-Type").starts_with("text/html");
}

// Empty unless the response is a redirect.
std::string redirect_target(const net::FetchResult& response) {
  if (response.status / 100 != 3) return {};
  const std::string_view location = net::find_header(response.headers, "Location");
  return without_credentials(std::string(location.substr(0, location.find('?'))));
}

// A response that is neither dkron's nor an error becomes a 421, which no caller repeats. After a
// redirect other than 307 and 308, a write would arrive as a GET and seem to succeed.
Response fetch_from_dkron(const ApiClient::Fetch& fetch, net::FetchOptions request,
                          const std::string& base_url, bool may_follow) {
  const int redirect_limit = std::exchange(request.redirect_limit, 0);
  Response response = fetch(request);
  if (!response) return response;
  const std::string target = redirect_target(*response);
  request.keeps_body = request.method != "GET";
  if (!target.empty() && may_follow &&
      (!request.keeps_body || response->status == 307 || response->status == 308)) {
    request.redirect_limit = redirect_limit;
    response = fetch(request);
    if (!response) return response;
  }
  const bool is_foreign = is_foreign_success(request, *response);
  if (!is_foreign && redirect_target(*response).empty()) return response;
  std::string text = without_credentials(base_url);
  if (!target.empty()) text += " redirects to " + target + (is_foreign ? ", which" : "");
  if (is_foreign) {
    text += " responded with status " + std::to_string(response->status) +
            " but without dkron's header X-Whom, as a proxy's sign-in page does, so nothing is "
            "confirmed. Use an address that reaches dkron's API and passes on its headers";
  } else {
    text += std::string(", but ") + (may_follow ? "a change is" : "credentials are") +
            " not sent after a redirect. Use the final address";
  }
  return net::FetchResult{kMisdirected, {}, std::move(text)};
}

}  // namespace

// Takes one request from server to server.
class ApiClient::Failover {
 public:
  Failover(const ApiClient& client, net::FetchOptions request)
      : client_(client), request_(std::move(request)) {
    request_.connect_timeout = kProbeTimeout;
    request_.on_connected = [this] { was_sent_ = true; };
    if (!request_.on_body) return;
    request_.on_body = [this, on_body = std::move(request_.on_body)](std::string_view bytes) {
      has_delivered_body_ = true;
      return on_body(bytes);
    };
  }

  Response run() {
    const std::optional<std::size_t> previous = std::exchange(client_.current_, std::nullopt);
    if (previous && attempt(*previous)) return std::move(outcome_);
    std::vector<std::size_t> not_ready;
    std::string advice;
    for (std::size_t server = 0; server < client_.base_urls_.size(); ++server) {
      if (server == previous) continue;
      const Response readiness = probe(server);
      if (!readiness) {
        note(describe_failure(client_.base_urls_[server], readiness.error()));
        if (advice.empty())
          advice = tls_advice(client_.base_urls_[server], client_.tls_, readiness.error());
      } else if (!is_success(*readiness)) {
        not_ready.push_back(server);
      } else if (attempt(server)) {
        return std::move(outcome_);
      }
    }
    for (const std::size_t server : not_ready) {
      if (attempt(server)) return std::move(outcome_);
    }
    const std::string text = "no server could handle the request:" + failures_;
    if (refusal_) {
      return net::FetchResult{kServiceUnavailable, error_headers(ErrorCode::Unavailable, *refusal_),
                              text};
    }
    return fail(ErrorCode::Unavailable, text + "\n" + (advice.empty() ? client_.advice_ : advice),
                ErrorDetail::Unreachable);
  }

 private:
  Response probe(std::size_t server) const {
    net::FetchOptions request;
    request.url = "/health/ready";
    request.timeout = kProbeTimeout;
    return client_.send_to(server, std::move(request));
  }

  // True if outcome_ is final, false if the request may go to another server.
  bool attempt(std::size_t server) {
    was_sent_ = false;
    outcome_ = client_.send_to(server, request_);
    const std::string& url = client_.base_urls_[server];
    const bool is_repeatable = request_.method == "GET" && !has_delivered_body_;
    if (outcome_) {
      if (outcome_->status != kServiceUnavailable ||
          !(is_repeatable || is_refused_without_effect(*outcome_))) {
        client_.current_ = server;
        return true;
      }
      if (refusal_.value_or(ErrorDetail::None) == ErrorDetail::None)
        refusal_ = detail_of(*outcome_);
      note(without_credentials(url) + " responded: " + error_text(*outcome_));
      return false;
    }
    note(describe_failure(url, outcome_.error()));
    if (!was_sent_ || is_repeatable) return false;
    const std::string what = has_delivered_body_
                                 ? "the response was interrupted:"
                                 : as_unknown_outcome("it was not sent to another server:");
    outcome_ = fail(ErrorCode::Unavailable, what + failures_,
                    has_delivered_body_ ? ErrorDetail::Unreachable : ErrorDetail::OutcomeUnknown);
    return true;
  }

  void note(const std::string& reason) { failures_ += "\n  " + reason; }

  const ApiClient& client_;
  net::FetchOptions request_;
  Response outcome_;
  std::string failures_;  // One line for each server that was tried.
  bool was_sent_ = false;
  std::optional<ErrorDetail> refusal_;  // Set once a server has responded with 503.
  bool has_delivered_body_ = false;
};

ApiClient::ApiClient(const std::string& addresses, TlsFiles tls, Fetch fetch)
    : base_urls_(split_api_addresses(addresses)), tls_(std::move(tls)), fetch_(std::move(fetch)) {}

void ApiClient::keep_connections() {
  fetch_ = [kept = std::make_shared<KeptConnection>()](const net::FetchOptions& request) {
    // A write that meets the server's idle limit would have an unknown outcome.
    if (system_clock().steady() - kept->used_at > kIdleConnectionLimit) kept->session = {};
    Response response =
        request.method == "GET" ? kept->session.fetch(request) : kept->session.fetch_once(request);
    kept->used_at = system_clock().steady();
    return response;
  };
}

ApiClient ApiClient::pinned_to(const std::string& base_url) const {
  ApiClient pinned = *this;
  pinned.base_urls_ = {base_url};
  pinned.current_.reset();
  return pinned;
}

Response ApiClient::ask(const std::string& method, const std::string& path, std::string body,
                        Duration timeout, const net::Headers& headers) const {
  net::FetchOptions request;
  request.method = method;
  request.url = path;
  request.timeout = timeout;
  request.body = std::move(body);
  request.headers = headers;
  if (!request.body.empty()) request.headers.emplace_back("Content-Type", "application/json");
  return send(std::move(request));
}

Result<std::string> ApiClient::call(const std::string& method, const std::string& path,
                                    std::string body, Duration timeout) const {
  auto answer = ask(method, path, std::move(body), timeout);
  if (!answer) return fail(answer.error());
  if (!is_success(*answer)) return failure(*answer);
  return std::move(answer->body);
}

Response ApiClient::get_list(const std::string& path) const {
  auto answer = ask_for_list("GET", path, {}, minutes(5));
  if (answer && !is_success(*answer)) return failure(*answer);
  return answer;
}

Response ApiClient::ask_for_list(const std::string& method, const std::string& path,
                                 std::string body, Duration timeout) const {
  net::FetchOptions request;
  request.method = method;
  request.url = path;
  request.timeout = timeout;
  request.body = std::move(body);
  if (!request.body.empty()) request.headers.emplace_back("Content-Type", "application/json");
  request.body_limit_bytes = std::size_t{1024} * 1024 * 1024;
  auto answer = send(std::move(request));
  if (answer && answer->body_truncated)
    return fail(ErrorCode::TooLarge, "the list is larger than 1 GiB");
  return answer;
}

Result<void> ApiClient::download(const std::string& path,
                                 std::function<bool(std::string_view)> on_body) const {
  net::FetchOptions request;
  request.url = path;
  request.timeout = Duration(0);
  request.on_body = std::move(on_body);
  const auto answer = send(std::move(request));
  if (!answer) return fail(answer.error());
  if (!is_success(*answer)) return failure(*answer);
  return {};
}

std::string ApiClient::error_text(const net::FetchResult& answer) {
  const std::string text = answer.body.empty()
                               ? "the server responded with status " + std::to_string(answer.status)
                               : answer.body;
  if (answer.status != kUnauthorized) return text;
  return std::string(go::trim_space(text)) + ". " + kCredentialsAdvice;
}

ErrorDetail ApiClient::detail_of(const net::FetchResult& answer) {
  if (net::find_header(answer.headers, kErrorCodeHeader) == to_string(ErrorCode::OutcomeUnknown))
    return ErrorDetail::OutcomeUnknown;
  if (answer.status == kUnauthorized) return ErrorDetail::CredentialsRefused;
  if (answer.status == kForbidden) return ErrorDetail::PermissionDenied;
  return read_error_detail(net::find_header(answer.headers, kErrorDetailHeader));
}

Response ApiClient::send(net::FetchOptions request) const {
  if (request.method == "GET") return send_to_any(std::move(request));
  const std::size_t write = std::hash<std::string>()(request.method + request.url) ^
                            std::hash<std::string>()(request.body);
  Response response = send_to_any(std::move(request));
  if (response && is_success(*response)) {
    unknown_write_.reset();
    return response;
  }
  const std::string text = response ? response->body : response.error().message;
  const bool is_lost_by_proxy =
      response && (response->status == kBadGateway || response->status == kGatewayTimeout);
  const ErrorDetail detail = response ? detail_of(*response) : response.error().detail;
  if (is_lost_by_proxy || detail == ErrorDetail::OutcomeUnknown) unknown_write_ = write;
  if (unknown_write_ != write) return response;
  if (!response)
    return fail(response.error().code, as_unknown_outcome(text), ErrorDetail::OutcomeUnknown);
  response->body = as_unknown_outcome(text.empty() ? error_text(*response) : text);
  std::erase_if(response->headers, [](const auto& header) {
    return net::is_same_header(header.first, kErrorCodeHeader);
  });
  response->headers.emplace_back(kErrorCodeHeader, to_string(ErrorCode::OutcomeUnknown));
  return response;
}

Response ApiClient::send_to_any(net::FetchOptions request) const {
  if (auto checked = check_api_addresses(base_urls_); !checked) return fail(checked.error());
  if (find_authorization_) {
    if (auto usable = find_authorization_(base_url()); !usable) return fail(usable.error());
  }
  if (base_urls_.size() > 1) return Failover(*this, std::move(request)).run();
  bool may_have_effect = false;
  if (request.method != "GET") request.on_connected = [&] { may_have_effect = true; };
  Response response = send_to(0, std::move(request));
  if (response) return response;
  const std::string advice = tls_advice(base_url(), tls_, response.error());
  const std::string text =
      describe_failure(base_url(), response.error()) + ". " + (advice.empty() ? advice_ : advice);
  if (!may_have_effect) return fail(ErrorCode::Unavailable, text, ErrorDetail::Unreachable);
  return fail(ErrorCode::Unavailable, as_unknown_outcome(text), ErrorDetail::OutcomeUnknown);
}

Response ApiClient::send_to(std::size_t server, net::FetchOptions request) const {
  const std::string& url = base_urls_[server];
  request.url.insert(0, url);
  request.hides_url = url != without_credentials(url);
  request.ca_file = tls_.trusted;
  request.certificate_file = tls_.certificate;
  request.key_file = tls_.key;
  const std::string authorization =
      find_authorization_ ? find_authorization_(url).value_or("") : "";
  // Credentials in the URL take the Authorization header, usually for a proxy.
  constexpr std::string_view kBearer = "Bearer ";
  if (!authorization.empty() && !request.hides_url) {
    request.headers.emplace_back("Authorization", authorization);
  } else if (authorization.starts_with(kBearer)) {
    request.headers.emplace_back("X-Dkron-Token", authorization.substr(kBearer.size()));
  } else {
    return fetch_from_dkron(fetch_, std::move(request), url, true);
  }
  return fetch_from_dkron(fetch_, std::move(request), url, false);
}

}  // namespace dkron::cli
