// What the executor needs to know about a pod. Pure functions, thread-safe.
//
// The result follows the rules of the Job controller: a pod has ended when its phase says so, and
// it has failed if any container has, or if it was disrupted or deleted before its end.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <vector>

#include "extensions/executor/remote.h"

namespace dkron::executor {

inline constexpr const char* kPodAttemptLabel = "dkron.io/attempt-id";
inline constexpr const char* kPodNodeLabel = "dkron.io/node-id";
// Names the container to which the job's settings apply.
inline constexpr const char* kPodContainerAnnotation = "dkron.io/container";

struct PodContainer {
  enum class Kind { Init, Sidecar, Regular };
  enum class Stage { Waiting, Running, Ended };

  std::string name;
  Kind kind = Kind::Regular;
  Stage stage = Stage::Waiting;
  bool has_log = false;
  bool may_be_killed = false;  // By a probe or a hook of its own. False for a sidecar.
};

struct PodState {
  std::string attempt_id;
  std::string name;
  std::vector<PodContainer> containers;  // In the order in which they start.
  std::vector<std::string> secrets;
  bool is_working = false;         // A container runs that is not a sidecar.
  bool is_starting = false;        // None does, and one has yet to start.
  std::optional<RemoteExit> exit;  // Set once the pod has ended.
  std::string waiting_reason;      // Why a container has not started, if Kubernetes says so.
  bool has_start_error = false;    // Such as a failed image pull, which the kubelet retries.
  std::string disruption;          // Why Kubernetes ends the pod, if it does.
  Instant deletion_deadline;       // Zero unless the pod is being deleted.
  bool is_deleted = false;
};

PodState read_pod_state(const boost::json::object* pod);

// Adds what only an earlier state of the same pod shows.
void continue_pod_state(const PodState& earlier, PodState* pod);

// The result of a pod that has ended or no longer exists.
RemoteExit final_pod_exit(const PodState& pod);

}  // namespace dkron::executor
