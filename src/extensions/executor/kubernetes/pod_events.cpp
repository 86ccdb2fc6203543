#include "extensions/executor/kubernetes/pod_events.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <boost/json.hpp>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/codec/json_fields.h"
#include "lib/net/http/http.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kPodEventLimitBytes = 1024;

struct PodEvent {
  std::string_view reason;
  std::string_view message;
  std::string_view field_path;  // Such as "spec.containers{NAME}". Empty for the whole pod.
  std::string_view last_time;
  bool is_warning = false;
};

PodEvent read_pod_event(const boost::json::object* event) {
  return {codec::find_text(event, "reason"),
          go::trim_space(codec::find_text(event, "message").substr(0, kPodEventLimitBytes)),
          codec::find_text(codec::find_object(event, "involvedObject"), "fieldPath"),
          codec::find_text(event, "lastTimestamp"), codec::find_text(event, "type") == "Warning"};
}

// "Killing" does not say why, and a probe can fail without being fatal, so the cause takes both.
void find_container_kill(const std::string& name, const std::vector<PodEvent>& events,
                         PodEvents* found) {
  static const RE2 kProbeFailure("(?s)(Liveness|Startup) probe failed:? ?(.*)");
  const std::string path_end = "{" + name + "}";
  bool was_killed = false;
  std::string cause = "by the kubelet while it ran";
  for (const PodEvent& event : events) {
    if (!event.field_path.ends_with(path_end)) continue;
    was_killed = was_killed || event.reason == "Killing";
    if (event.reason == "FailedPostStartHook") cause = "because its postStart hook failed";
    std::string kind;
    std::string output;
    if (event.reason == "Unhealthy" &&
        RE2::PartialMatch(std::string(event.message), kProbeFailure, &kind, &output)) {
      found->has_failed_probe = true;
      cause = fmt::format("because its {} probe failed{}{}", ascii_lower(kind),
                          output.empty() ? "" : ": ", output);
    }
  }
  if (was_killed) found->kill = fmt::format("the container {} was stopped {}", name, cause);
}

std::string explain_pod_obstacle(const std::vector<PodEvent>& events) {
  // Kubelets follow the cause with a summary that says only that they timed out.
  const auto rank = [](const PodEvent& event) {
    return std::pair(!event.message.starts_with("Unable to attach or mount"), event.last_time);
  };
  const PodEvent* best = nullptr;
  for (const PodEvent& event : events) {
    // The status has the scheduler's reason for as long as it applies.
    if (!event.is_warning || event.reason == "FailedScheduling" ||
        !(event.reason.starts_with("Failed") || event.reason == "NetworkNotReady"))
      continue;
    if (best == nullptr || rank(event) >= rank(*best)) best = &event;
  }
  return best == nullptr ? "" : fmt::format("{}: {}", best->reason, best->message);
}

}  // namespace

std::string pod_events_path(const PodState& pod) {
  return "/events?fieldSelector=" +
         net::encode_query("involvedObject.kind=Pod,involvedObject.name=" + pod.name);
}

PodEvents read_pod_events(std::string_view events_json, const PodState& pod) {
  const auto list = codec::parse_object(events_json);
  const boost::json::array* items = codec::find_array(list ? &*list : nullptr, "items");
  PodEvents found;
  if (items == nullptr) return found;
  std::vector<PodEvent> events;
  for (const boost::json::value& item : *items) {
    events.push_back(read_pod_event(item.if_object()));
    if (!events.back().field_path.empty()) found.has_container_events = true;
  }
  for (const PodContainer& container : pod.containers) {
    if (container.may_be_killed && found.kill.empty())
      find_container_kill(container.name, events, &found);
  }
  // The kubelet turns to the containers only once the volumes and the network are ready.
  if (!found.has_container_events) found.obstacle = explain_pod_obstacle(events);
  return found;
}

}  // namespace dkron::executor
