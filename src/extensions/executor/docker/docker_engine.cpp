#include "extensions/executor/docker/docker_engine.h"

#include <fmt/format.h>
#include <unistd.h>

#include <utility>

#include "lib/base/text/go_text.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kDockerResponseLimitBytes = std::size_t{16} * 1024 * 1024;
constexpr std::size_t kDockerMessageLimitBytes = 1024;

ErrorCode code_of_engine_status(int status) {
  if (status == 404) return ErrorCode::NotFound;
  if (status == 429) return ErrorCode::RateLimited;
  if (status == 409) return ErrorCode::Conflict;
  return status == 401 || status == 403 ? ErrorCode::Forbidden : ErrorCode::Internal;
}

std::string explain_engine_error(const net::FetchResult& response) {
  const auto body = codec::parse_object(response.body);
  const std::string_view message = codec::find_text(body ? &*body : nullptr, "message");
  if (!message.empty()) return std::string(message.substr(0, kDockerMessageLimitBytes));
  return fmt::format("status {} {}", response.status,
                     go::quote(response.body.substr(0, kDockerMessageLimitBytes)));
}

}  // namespace

Result<DockerEngine> DockerEngine::locate(const cloud::Environment& environment) {
  DockerEngine engine;
  net::FetchOptions& options = engine.connection_;
  options.redirect_limit = 0;
  options.hides_url = true;
  options.keep_tail = true;
  options.body_limit_bytes = kDockerResponseLimitBytes;
  options.connect_timeout = seconds(30);
  std::string host = environment("DOCKER_HOST");
  if (host.empty()) host = "unix:///var/run/docker.sock";
  if (host.starts_with("unix:///")) {
    options.unix_socket = host.substr(std::string_view("unix://").size());
    options.url = "http://localhost";
    return engine;
  }
  if (!host.starts_with("tcp://"))
    return invalid("the node's DOCKER_HOST must be unix:///PATH or tcp://HOST:PORT");
  while (host.ends_with('/')) host.pop_back();
  const bool uses_tls = !environment("DOCKER_TLS_VERIFY").empty();
  options.url = host.replace(0, 3, uses_tls ? "https" : "http");
  if (!uses_tls) return engine;
  std::string directory = environment("DOCKER_CERT_PATH");
  if (directory.empty()) directory = environment("HOME") + "/.docker";
  options.ca_file = directory + "/ca.pem";
  options.certificate_file = directory + "/cert.pem";
  options.key_file = directory + "/key.pem";
  return engine;
}

bool DockerEngine::is_accessible() const {
  return connection_.unix_socket.empty() || ::access(connection_.unix_socket.c_str(), W_OK) == 0;
}

Result<std::string> DockerEngine::send(const RemoteCall& call, const DockerRequest& request) {
  if (version_.empty()) {
    // Engines drop old versions of the API, and the fields used here are the same in all.
    const auto pong = fetch(call, {"cannot reach the container engine", "GET", "/_ping"});
    if (!pong) {
      const bool is_refused = pong.error().code == ErrorCode::Forbidden;
      return fail(is_refused ? ErrorCode::Forbidden : ErrorCode::Unavailable,
                  pong.error().message + "; check the node's DOCKER_HOST and its access to it");
    }
    const std::string_view version = net::find_header(pong->headers, "Api-Version");
    version_ = "/v" + net::encode_segment(version.empty() ? "1.41" : version);
    is_podman_ = !net::find_header(pong->headers, "Libpod-Api-Version").empty();
  }
  auto response = fetch(call, request);
  if (!response) return fail(std::move(response.error()));
  return std::move(response->body);
}

Result<net::FetchResult> DockerEngine::fetch(const RemoteCall& call,
                                             const DockerRequest& request) const {
  net::FetchOptions options = connection_;
  options.url += (request.is_podman_api ? "/v4.0.0" : version_) + request.path;
  options.method = request.method;
  options.headers = request.headers;
  options.headers.emplace_back("Content-Type", "application/json");
  options.body = request.body;
  options.timeout = request.timeout;
  options.on_body = request.on_body;
  options.canceled = &call.interrupted();
  bool was_sent = false;
  options.on_connected = [&was_sent] { was_sent = true; };
  auto response = net::http_fetch(options);
  if (!response) {
    return fail(was_sent ? ErrorCode::OutcomeUnknown : ErrorCode::Unavailable,
                request.what + ": " + response.error().message);
  }
  // 304 means that the container is already in the requested state.
  if (response->status / 100 == 2 || response->status == 304) return response;
  return fail(code_of_engine_status(response->status),
              request.what + ": " + explain_engine_error(*response));
}

bool is_temporary_engine_error(const Error& error) {
  return error.code == ErrorCode::Unavailable || error.code == ErrorCode::OutcomeUnknown ||
         error.code == ErrorCode::RateLimited;
}

}  // namespace dkron::executor
