// DockerEngine: a client for the Engine API of Docker or Podman. Blocking; for one thread.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "extensions/executor/remote.h"
#include "lib/cloud/cloud.h"
#include "lib/net/http/http_client.h"

namespace dkron::executor {

struct DockerRequest {
  std::string what;  // Begins the errors, such as "cannot create the container".
  std::string method;
  std::string path;    // Without the API version.
  std::string body{};  // JSON
  net::Headers headers{};
  Duration timeout = seconds(120);  // 0 means none.
  // If set, it receives the body of a successful response as it arrives.
  std::function<bool(std::string_view)> on_body{};
  bool is_podman_api = false;  // Podman's own, which has other version numbers.
};

class DockerEngine {
 public:
  // Reads DOCKER_HOST, DOCKER_TLS_VERIFY and DOCKER_CERT_PATH. It does no I/O.
  static Result<DockerEngine> locate(const cloud::Environment& environment);

  // Whether this process may open the engine's socket. It does not connect, so TCP always counts.
  bool is_accessible() const;

  // Returns the body of a successful response; of a long one, its end. Status 404 is NotFound, 409
  // is Conflict, 401 and 403 are Forbidden, and 429 is RateLimited. A request that was sent but
  // got no complete response is OutcomeUnknown.
  Result<std::string> send(const RemoteCall& call, const DockerRequest& request);

  // Known after the first response.
  bool is_podman() const { return is_podman_; }

 private:
  Result<net::FetchResult> fetch(const RemoteCall& call, const DockerRequest& request) const;

  net::FetchOptions connection_;  // Its URL is the origin.
  std::string version_;           // Such as "/v1.41", once the engine has reported it.
  bool is_podman_ = false;
};

bool is_temporary_engine_error(const Error& error);

}  // namespace dkron::executor
