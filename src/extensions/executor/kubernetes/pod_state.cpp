#include "extensions/executor/kubernetes/pod_state.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <boost/json.hpp>

#include "extensions/executor/container_settings.h"
#include "lib/base/text/go_text.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kPodReasonLimitBytes = 1024;
constexpr std::string_view kPodStartErrors =
    "ErrImagePull ImagePullBackOff ErrImageNeverPull InvalidImageName CreateContainerConfigError";

// "REASON: MESSAGE"
std::string explain_pod_state(const boost::json::object* state) {
  const std::string_view reason = codec::find_text(state, "reason");
  const std::string_view message = codec::find_text(state, "message");
  return fmt::format("{}{}{}", reason, reason.empty() || message.empty() ? "" : ": ",
                     message.substr(0, kPodReasonLimitBytes));
}

std::vector<std::string> read_pod_secrets(const boost::json::object* container) {
  std::vector<std::string> environment = codec::read_variables(container, "env");
  for (std::string& entry : environment) RE2::GlobalReplace(&entry, R"(\$\$)", "$");
  return find_secrets(environment);
}

void read_pod_waiting(const boost::json::object* status, PodState* pod) {
  const boost::json::object* scheduled =
      codec::find_item(status, "conditions", "type", "PodScheduled");
  if (codec::find_text(scheduled, "status") == "False")
    pod->waiting_reason = explain_pod_state(scheduled);
  for (const char* key : {"initContainerStatuses", "containerStatuses"}) {
    const boost::json::array* containers = codec::find_array(status, key);
    if (containers == nullptr) continue;
    for (const boost::json::value& container : *containers) {
      const boost::json::object* waiting =
          codec::find_object(codec::find_object(container.if_object(), "state"), "waiting");
      if (waiting == nullptr || pod->has_start_error) continue;
      pod->waiting_reason = explain_pod_state(waiting);
      pod->has_start_error =
          std::ranges::count(go::fields(kPodStartErrors), codec::find_text(waiting, "reason")) > 0;
    }
  }
}

std::string explain_missing_container(const boost::json::object* status) {
  if (const auto* containers = codec::find_array(status, "initContainerStatuses")) {
    for (const boost::json::value& container : *containers) {
      const boost::json::object* terminated =
          codec::find_object(codec::find_object(container.if_object(), "state"), "terminated");
      const double code = codec::find_number(terminated, "exitCode").value_or(0);
      if (code == 0) continue;
      return fmt::format("the init container {} exited with status {}: {}",
                         codec::find_text(container.if_object(), "name"), code,
                         explain_pod_state(terminated));
    }
  }
  return "the pod failed before its container ran";
}

// A program that Kubernetes stopped has not finished its work, even if it exits with 0.
void note_pod_deletion(const boost::json::object* status, Instant deleted_at, RemoteExit* exit) {
  if (!exit->at || *exit->at < deleted_at) return;
  const std::string cause =
      explain_pod_state(codec::find_item(status, "conditions", "type", "DisruptionTarget"));
  exit->reason = "the pod was deleted while it ran" + (cause.empty() ? "" : ": " + cause);
  if (exit->code == 0) exit->code.reset();
}

RemoteExit read_pod_exit(const boost::json::object* status, const boost::json::object* terminated) {
  RemoteExit exit{.reason = explain_pod_state(status)};  // Such as an eviction.
  const std::string_view reason = codec::find_text(terminated, "reason");
  if (exit.reason.empty() && reason != "Error" && reason != "Completed")
    exit.reason = explain_pod_state(terminated);
  if (const auto code = codec::find_number(terminated, "exitCode")) {
    exit.code = static_cast<std::int32_t>(std::clamp(*code, -2e9, 2e9));
  } else if (codec::find_text(status, "phase") == "Succeeded") {
    exit.code = 0;
  } else if (exit.reason.empty()) {
    exit.reason = explain_missing_container(status);
  }
  if (const auto at = parse_rfc3339(codec::find_text(terminated, "finishedAt"))) exit.at = *at;
  return exit;
}

}  // namespace

PodState read_pod_state(const boost::json::object* pod) {
  const boost::json::object* metadata = codec::find_object(pod, "metadata");
  const boost::json::object* status = codec::find_object(pod, "status");
  PodState state;
  state.attempt_id = codec::find_text(codec::find_object(metadata, "labels"), kPodAttemptLabel);
  state.name = codec::find_text(metadata, "name");
  state.container =
      codec::find_text(codec::find_object(metadata, "annotations"), kPodContainerAnnotation);
  state.secrets = read_pod_secrets(
      codec::find_item(codec::find_object(pod, "spec"), "containers", "name", state.container));
  const boost::json::object* own = codec::find_object(
      codec::find_item(status, "containerStatuses", "name", state.container), "state");
  const boost::json::object* terminated = codec::find_object(own, "terminated");
  const std::string_view phase = codec::find_text(status, "phase");
  state.has_started = terminated != nullptr || codec::find_object(own, "running") != nullptr ||
                      (own == nullptr && (phase == "Running" || phase == "Succeeded"));
  if (terminated != nullptr || phase == "Succeeded" || phase == "Failed") {
    state.exit = read_pod_exit(status, terminated);
  } else if (!state.has_started) {
    read_pod_waiting(status, &state);
  }
  if (const auto deadline = parse_rfc3339(codec::find_text(metadata, "deletionTimestamp"))) {
    state.deletion_deadline = *deadline;
    const double grace = codec::find_number(metadata, "deletionGracePeriodSeconds").value_or(0);
    const seconds grace_period(static_cast<std::int64_t>(std::clamp(grace, 0.0, 1e9)));
    if (state.exit) note_pod_deletion(status, *deadline - grace_period, &*state.exit);
  }
  return state;
}

}  // namespace dkron::executor
