// The settings of a kubernetes job, read and checked. Pure functions, thread-safe.
#pragma once

#include <string>

#include "extensions/executor/kubernetes/kube_api.h"
#include "extensions/executor/remote.h"

namespace dkron::executor {

// What is needed to follow and stop a Job, also after a restart.
struct KubeIdentity {
  KubeTarget target;
  std::string name;  // Unique to the attempt, so that it cannot be created twice.
  std::string attempt_id;
  std::string node_id;
  Duration start_timeout{0};
  Duration kill_grace{0};
};

Result<KubeIdentity> read_kube_identity(const RunContext& context);

// The Job as JSON. `timeout` may be 0.
Result<std::string> make_kube_job(const RunContext& context, const KubeIdentity& identity,
                                  Duration timeout);

}  // namespace dkron::executor
