// What the kubelet reports only in a pod's events. Pure functions, thread-safe.
//
// A pod's status shows neither that a probe ended a container, nor why a volume is not mounted.
#pragma once

#include <string>
#include <string_view>

#include "extensions/executor/kubernetes/pod_state.h"

namespace dkron::executor {

struct PodEvents {
  bool has_container_events = false;  // False if they have expired, or no container was created.
  std::string kill;                   // Why the kubelet stopped a container that is not a sidecar.
  bool has_failed_probe = false;      // Of a kind that can stop such a container.
  std::string obstacle;               // Why the first container cannot be created.
};

// Within the namespace.
std::string pod_events_path(const PodState& pod);
PodEvents read_pod_events(std::string_view events_json, const PodState& pod);

}  // namespace dkron::executor
