// Where the Kubernetes API server is, and the node's credentials for it.
//
// Only the node's environment chooses them: KUBECONFIG, or else the pod's service account, or else
// ~/.kube/config. Blocks on the disk; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "lib/base/file.h"
#include "lib/net/http/http_client.h"

namespace dkron::executor {

struct KubeAccess {
  net::FetchOptions options;  // Its URL is that of the server.
  std::string context;        // Empty for a service account.
  std::string default_namespace;
  std::vector<UniqueFd> files;  // Hold the embedded certificates that `options` refers to.
};

// It is read for every request, because tokens rotate. `context` may be empty.
Result<KubeAccess> load_kube_access(const std::string& context);

bool has_kube_access();

}  // namespace dkron::executor
