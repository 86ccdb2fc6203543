// Requests to the Kubernetes API server. Blocking; thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <string_view>

#include "lib/base/error.h"
#include "lib/base/time.h"
#include "lib/cloud/throttling.h"

namespace dkron::executor {

// Empty values are those of the node's kubeconfig or service account.
struct KubeTarget {
  std::string context;
  std::string name_space;
  friend auto operator<=>(const KubeTarget&, const KubeTarget&) = default;
};

struct KubeRequest {
  std::string what;  // Begins the errors, such as "cannot create the Job".
  std::string method;
  std::string api;   // Such as "/apis/batch/v1".
  std::string path;  // Within the namespace, such as "/jobs".
  std::string body{};
  Duration timeout = seconds(60);
  // If set, it receives each line of a successful response with its line break, as it arrives.
  // Returning false ends the request.
  std::function<bool(std::string_view)> on_line{};
  bool wants_unfinished_line = false;  // The last one, if the response is complete.
};

// Status 404 is NotFound, 403 is Forbidden, 429 is RateLimited, and an object that exists is a
// Conflict. Another refusal that may pass is Overloaded. A request that may have had an effect is
// OutcomeUnknown, and one that was not sent is Unavailable. `backoff` learns how long the server
// asks to wait.
Result<std::string> send_to_kube(const KubeTarget& target, const KubeRequest& request,
                                 const std::atomic<bool>& canceled, cloud::Backoff* backoff);

bool is_temporary_kube_error(const Error& error);

}  // namespace dkron::executor
