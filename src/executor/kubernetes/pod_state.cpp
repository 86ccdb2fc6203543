#include "executor/kubernetes/pod_state.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/go_text.h"
#include "discovery/json_fields.h"
#include "executor/container_settings.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kPodReasonLimitBytes = 1024;
constexpr std::string_view kFinalWaitingReasons =
    "ErrImagePull ImagePullBackOff ErrImageNeverPull InvalidImageName CreateContainerConfigError";

// "REASON: MESSAGE"
std::string explain_pod_state(const boost::json::object* state) {
  const std::string_view reason = discovery::find_text(state, "reason");
  const std::string_view message = discovery::find_text(state, "message");
  return fmt::format("{}{}{}", reason, reason.empty() || message.empty() ? "" : ": ",
                     message.substr(0, kPodReasonLimitBytes));
}

std::vector<std::string> read_pod_secrets(const boost::json::object* container) {
  std::vector<std::string> environment = discovery::read_variables(container, "env");
  for (std::string& entry : environment) RE2::GlobalReplace(&entry, R"(\$\$)", "$");
  return find_secrets(environment);
}

void read_pod_waiting(const boost::json::object* status, PodState* pod) {
  const boost::json::object* scheduled =
      discovery::find_item(status, "conditions", "type", "PodScheduled");
  if (discovery::find_text(scheduled, "status") == "False")
    pod->waiting_reason = explain_pod_state(scheduled);
  for (const char* key : {"initContainerStatuses", "containerStatuses"}) {
    const boost::json::array* containers = discovery::find_array(status, key);
    if (containers == nullptr) continue;
    for (const boost::json::value& container : *containers) {
      const boost::json::object* waiting =
          discovery::find_object(discovery::find_object(container.if_object(), "state"), "waiting");
      if (waiting == nullptr || pod->cannot_start) continue;
      pod->waiting_reason = explain_pod_state(waiting);
      pod->cannot_start = std::ranges::count(go::fields(kFinalWaitingReasons),
                                             discovery::find_text(waiting, "reason")) > 0;
    }
  }
}

RemoteExit read_pod_exit(const boost::json::object* status, const boost::json::object* terminated) {
  RemoteExit exit{.reason = explain_pod_state(status)};  // Such as an eviction.
  const std::string_view reason = discovery::find_text(terminated, "reason");
  if (exit.reason.empty() && reason != "Error" && reason != "Completed")
    exit.reason = explain_pod_state(terminated);
  if (const auto code = discovery::find_number(terminated, "exitCode")) {
    exit.code = static_cast<std::int32_t>(std::clamp(*code, -2e9, 2e9));
  } else if (discovery::find_text(status, "phase") == "Succeeded") {
    exit.code = 0;
  } else if (exit.reason.empty()) {
    exit.reason = "the pod failed before its container ran";
  }
  if (const auto at = parse_rfc3339(discovery::find_text(terminated, "finishedAt"))) exit.at = *at;
  return exit;
}

}  // namespace

PodState read_pod_state(const boost::json::object* pod) {
  const boost::json::object* metadata = discovery::find_object(pod, "metadata");
  const boost::json::object* status = discovery::find_object(pod, "status");
  PodState state;
  state.attempt_id =
      discovery::find_text(discovery::find_object(metadata, "labels"), kPodAttemptLabel);
  state.name = discovery::find_text(metadata, "name");
  state.container = discovery::find_text(discovery::find_object(metadata, "annotations"),
                                         kPodContainerAnnotation);
  state.secrets = read_pod_secrets(discovery::find_item(discovery::find_object(pod, "spec"),
                                                        "containers", "name", state.container));
  const boost::json::object* own = discovery::find_object(
      discovery::find_item(status, "containerStatuses", "name", state.container), "state");
  const boost::json::object* terminated = discovery::find_object(own, "terminated");
  const std::string_view phase = discovery::find_text(status, "phase");
  state.has_started = terminated != nullptr || discovery::find_object(own, "running") != nullptr ||
                      (own == nullptr && (phase == "Running" || phase == "Succeeded"));
  if (terminated != nullptr || phase == "Succeeded" || phase == "Failed") {
    state.exit = read_pod_exit(status, terminated);
  } else if (!state.has_started) {
    read_pod_waiting(status, &state);
  }
  return state;
}

}  // namespace dkron::executor
