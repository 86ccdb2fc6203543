// The Kubernetes Job of one attempt, as RemoteWork.
#pragma once

#include <memory>
#include <string>

#include "extensions/executor/kubernetes/kube_plan.h"
#include "extensions/executor/kubernetes/pod_watch.h"

namespace dkron::executor {

// `manifest` is empty for an adopted run. The attempt must be subscribed to `watch`; the work
// unsubscribes it. It does no I/O.
std::unique_ptr<RemoteWork> make_kube_work(std::shared_ptr<PodWatch> watch, KubeIdentity identity,
                                           std::string manifest);

}  // namespace dkron::executor
