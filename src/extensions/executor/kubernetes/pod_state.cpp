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
// The kubelet makes up an exit for a container that it cannot find.
constexpr std::string_view kUnknownContainer = "ContainerStatusUnknown";

// "REASON: MESSAGE"
std::string explain_pod_state(const boost::json::object* state) {
  const std::string_view reason = codec::find_text(state, "reason");
  const std::string_view message = codec::find_text(state, "message");
  return fmt::format("{}{}{}", reason, reason.empty() || message.empty() ? "" : ": ",
                     message.substr(0, kPodReasonLimitBytes));
}

const boost::json::object* find_disruption(const boost::json::object* status) {
  const auto* condition = codec::find_item(status, "conditions", "type", "DisruptionTarget");
  return codec::find_text(condition, "status") == "False" ? nullptr : condition;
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
      // This only says that the container waits for an earlier one.
      if (codec::find_text(waiting, "reason") == "PodInitializing" && !pod->waiting_reason.empty())
        continue;
      pod->waiting_reason = explain_pod_state(waiting);
      pod->has_start_error =
          std::ranges::contains(go::fields(kPodStartErrors), codec::find_text(waiting, "reason"));
    }
  }
}

const boost::json::object* find_container_state(const boost::json::object* status,
                                                const PodContainer& container) {
  const char* key =
      container.kind == PodContainer::Kind::Regular ? "containerStatuses" : "initContainerStatuses";
  return codec::find_object(codec::find_item(status, key, "name", container.name), "state");
}

void read_container_stage(const boost::json::object* status, PodContainer* container) {
  const boost::json::object* state = find_container_state(status, *container);
  const boost::json::object* terminated = codec::find_object(state, "terminated");
  if (terminated != nullptr) {
    container->stage = PodContainer::Stage::Ended;
  } else if (codec::find_object(state, "running") != nullptr) {
    container->stage = PodContainer::Stage::Running;
  } else if (state == nullptr && container->kind == PodContainer::Kind::Regular) {
    const std::string_view phase = codec::find_text(status, "phase");
    if (phase == "Running") container->stage = PodContainer::Stage::Running;
    if (phase == "Succeeded") container->stage = PodContainer::Stage::Ended;
  }
  container->has_log = container->stage != PodContainer::Stage::Waiting &&
                       codec::find_text(terminated, "reason") != kUnknownContainer;
}

bool has_fatal_check(const boost::json::object* container) {
  return codec::find_object(container, "livenessProbe") != nullptr ||
         codec::find_object(container, "startupProbe") != nullptr ||
         codec::find_object(codec::find_object(container, "lifecycle"), "postStart") != nullptr;
}

std::vector<PodContainer> read_pod_containers(const boost::json::object* pod) {
  using enum PodContainer::Kind;
  std::vector<PodContainer> containers;
  for (const bool is_init : {true, false}) {
    const boost::json::array* list = codec::find_array(codec::find_object(pod, "spec"),
                                                       is_init ? "initContainers" : "containers");
    if (list == nullptr) continue;
    for (const boost::json::value& entry : *list) {
      PodContainer& container = containers.emplace_back();
      container.name = codec::find_text(entry.if_object(), "name");
      if (is_init)
        container.kind =
            codec::find_text(entry.if_object(), "restartPolicy") == "Always" ? Sidecar : Init;
      container.may_be_killed = container.kind != Sidecar && has_fatal_check(entry.if_object());
      read_container_stage(codec::find_object(pod, "status"), &container);
    }
  }
  return containers;
}

void add_pod_reason(const std::string& reason, RemoteExit* exit) {
  if (reason.empty() || exit->reason.size() > kPodReasonLimitBytes) return;
  exit->reason.append(exit->reason.empty() ? "" : "; ").append(reason);
}

// The exit code is the first that is not 0. Only that of the main container can be a success code.
void add_container_exit(const PodContainer& container, bool is_main,
                        const boost::json::object* terminated, RemoteExit* exit) {
  if (const auto at = parse_rfc3339(codec::find_text(terminated, "finishedAt")))
    exit->at = std::max(exit->at.value_or(*at), *at);
  const std::string_view reason = codec::find_text(terminated, "reason");
  // The runtime makes up an exit code for a program that it could not start.
  if (reason == "StartError" || reason == "ContainerCannotRun") {
    exit->has_failed = true;
    return add_pod_reason(fmt::format("the container {} could not start: {}", container.name,
                                      explain_pod_state(terminated)),
                          exit);
  }
  const auto number = codec::find_number(terminated, "exitCode");
  if (!number) return;
  const auto code = static_cast<std::int32_t>(std::clamp(*number, -2e9, 2e9));
  const bool is_init = container.kind == PodContainer::Kind::Init;
  if (!is_init && exit->code.value_or(0) == 0) exit->code = code;
  if (code == 0) return;
  const std::string details = reason == "Error" ? "" : explain_pod_state(terminated);
  if (!is_main || reason == kUnknownContainer) exit->has_failed = true;
  add_pod_reason(
      is_main ? details
              : fmt::format("the {}container {} exited with status {}{}{}", is_init ? "init " : "",
                            container.name, code, details.empty() ? "" : ": ", details),
      exit);
}

RemoteExit explain_lost_pod(const std::string& event, const std::string& cause) {
  return {.reason = event + " while it ran, so its exit status is unknown" +
                    (cause.empty() ? "" : ": " + cause),
          .is_lost = true};
}

RemoteExit read_pod_exit(const boost::json::object* status, const PodState& pod,
                         std::string_view main_container) {
  const bool has_succeeded = codec::find_text(status, "phase") == "Succeeded";
  const boost::json::object* condition = find_disruption(status);
  const std::string_view reason = codec::find_text(status, "reason");
  // The kubelet always gives a reason. Without one, the control plane has given up on the kubelet.
  if (!has_succeeded && pod.is_working && (reason.empty() || reason == "NodeLost") &&
      codec::find_text(condition, "reason") != "TerminationByKubelet")
    return explain_lost_pod("the pod's machine disappeared", pod.disruption);
  RemoteExit exit;
  // Other components set the condition before a deletion, which may then not happen.
  if (!has_succeeded || codec::find_text(condition, "reason") == "TerminationByKubelet")
    exit.reason = pod.disruption;
  exit.has_failed = !exit.reason.empty();
  bool has_run = false;
  for (const PodContainer& container : pod.containers) {
    if (container.kind == PodContainer::Kind::Sidecar) continue;  // Kubernetes ignores their codes.
    has_run = has_run || container.has_log;
    add_container_exit(container, container.name == main_container,
                       codec::find_object(find_container_state(status, container), "terminated"),
                       &exit);
  }
  if (has_succeeded) {
    exit.code = 0;
  } else if (exit.code.value_or(0) == 0) {
    exit.has_failed = true;
    if (exit.reason.empty())
      exit.reason = has_run ? "the pod failed" : "the pod failed before its container ran";
  }
  return exit;
}

// A program that Kubernetes stopped has not finished its work, even if it exits with 0.
void note_pod_deletion(const PodState& pod, RemoteExit* exit) {
  if (exit->is_lost) return;
  exit->has_failed = true;
  exit->reason = fmt::format("the pod was deleted{}{}{}", exit->code ? " while it ran" : "",
                             pod.disruption.empty() ? "" : ": ", pod.disruption);
}

bool has_container(const PodState& pod, PodContainer::Stage stage) {
  return std::ranges::any_of(pod.containers, [stage](const PodContainer& container) {
    return container.kind != PodContainer::Kind::Sidecar && container.stage == stage;
  });
}

}  // namespace

PodState read_pod_state(const boost::json::object* pod) {
  const boost::json::object* metadata = codec::find_object(pod, "metadata");
  const boost::json::object* status = codec::find_object(pod, "status");
  const std::string_view main_container =
      codec::find_text(codec::find_object(metadata, "annotations"), kPodContainerAnnotation);
  PodState state;
  state.attempt_id = codec::find_text(codec::find_object(metadata, "labels"), kPodAttemptLabel);
  state.name = codec::find_text(metadata, "name");
  state.containers = read_pod_containers(pod);
  state.secrets = read_pod_secrets(
      codec::find_item(codec::find_object(pod, "spec"), "containers", "name", main_container));
  state.is_working = has_container(state, PodContainer::Stage::Running);
  state.is_starting = !state.is_working && has_container(state, PodContainer::Stage::Waiting);
  state.disruption = explain_pod_state(status);  // Such as an eviction.
  if (state.disruption.empty()) state.disruption = explain_pod_state(find_disruption(status));
  const std::string_view phase = codec::find_text(status, "phase");
  if (phase == "Succeeded" || phase == "Failed") {
    state.exit = read_pod_exit(status, state, main_container);
  } else {
    read_pod_waiting(status, &state);
  }
  if (const auto deadline = parse_rfc3339(codec::find_text(metadata, "deletionTimestamp"))) {
    state.deletion_deadline = *deadline;
    const double grace = codec::find_number(metadata, "deletionGracePeriodSeconds").value_or(0);
    const seconds grace_period(static_cast<std::int64_t>(std::clamp(grace, 0.0, 1e9)));
    if (state.exit && state.exit->at && *state.exit->at >= *deadline - grace_period)
      note_pod_deletion(state, &*state.exit);
  }
  return state;
}

void continue_pod_state(const PodState& earlier, PodState* pod) {
  if (earlier.exit) {
    pod->exit = earlier.exit;
  } else if (pod->exit && !earlier.deletion_deadline.is_zero()) {
    note_pod_deletion(*pod, &*pod->exit);
  }
}

RemoteExit final_pod_exit(const PodState& pod) {
  if (pod.exit) return *pod.exit;
  if (pod.is_working) return explain_lost_pod("the pod was deleted", pod.disruption);
  return {.reason = "the pod was deleted" + (pod.disruption.empty() ? "" : ": " + pod.disruption)};
}

}  // namespace dkron::executor
