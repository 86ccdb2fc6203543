// What the executor needs to know about a pod. A pure function, thread-safe.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <vector>

#include "extensions/executor/remote.h"

namespace dkron::executor {

inline constexpr const char* kPodAttemptLabel = "dkron.io/attempt-id";
inline constexpr const char* kPodNodeLabel = "dkron.io/node-id";
// Names the container whose output and exit code are those of the run.
inline constexpr const char* kPodContainerAnnotation = "dkron.io/container";

struct PodState {
  std::string attempt_id;
  std::string name;
  std::string container;
  std::vector<std::string> secrets;
  bool has_started = false;        // The container has, so it has a log.
  std::optional<RemoteExit> exit;  // Set once the container or the pod has ended.
  std::string waiting_reason;      // Why it has not started, if Kubernetes says so.
  bool has_start_error = false;    // Such as a failed image pull, which the kubelet retries.
  Instant deletion_deadline;       // Zero unless the pod is being deleted.
  bool is_deleted = false;
};

PodState read_pod_state(const boost::json::object* pod);

}  // namespace dkron::executor
