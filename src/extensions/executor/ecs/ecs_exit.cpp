#include "extensions/executor/ecs/ecs_exit.h"

#include <fmt/format.h>

#include <algorithm>

#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

const boost::json::object* find_task_container(const boost::json::object& task,
                                               const std::string& name) {
  return codec::find_item(&task, "containers", "name", name);
}

// By StopTask, a Spot interruption, the loss of its instance and so on.
bool was_task_stopped_from_outside(const boost::json::object& task) {
  const std::string_view code = codec::find_text(&task, "stopCode");
  const std::string_view reason = codec::find_text(&task, "stoppedReason");
  if (!code.empty()) return code != "EssentialContainerExited";
  return !reason.empty() && !reason.starts_with("Essential container");
}

// Empty unless the exit of another container made ECS stop the watched one. If the order is
// unknown, that is any container that did not end as one does when ECS stops it.
std::string explain_other_container(const boost::json::object& task,
                                    const WatchedContainer& watched,
                                    const std::optional<std::string>& first_to_stop) {
  for (const std::string& name : watched.depends_on) {
    const boost::json::object* container = find_task_container(task, name);
    const double code = codec::find_number(container, "exitCode").value_or(0);
    const std::string_view reason = codec::find_text(container, "reason");
    const bool has_crashed =
        (code != 0 && code != 137 && code != 143) || reason.starts_with("OutOfMemory");
    if (first_to_stop ? first_to_stop != name : !has_crashed) continue;
    return join_reasons(fmt::format("the essential container {} exited with status {}", name, code),
                        reason);
  }
  return "";
}

}  // namespace

bool has_task_stopped(const boost::json::object& task) {
  const std::string_view status = codec::find_text(&task, "lastStatus");
  return status == "STOPPED" || status == "DELETED";
}

std::optional<std::string> find_first_to_stop(const boost::json::object& task,
                                              const WatchedContainer& watched) {
  const auto is = [&task](const std::string& name, std::string_view status) {
    return codec::find_text(find_task_container(task, name), "lastStatus") == status;
  };
  if (has_task_stopped(task)) return std::nullopt;
  const auto other = std::ranges::find_if(
      watched.depends_on, [&is](const std::string& name) { return is(name, "STOPPED"); });
  if (other == watched.depends_on.end())
    return is(watched.name, "STOPPED") ? std::optional(watched.name) : std::nullopt;
  return is(watched.name, "RUNNING") ? std::optional(*other) : std::nullopt;
}

RemoteExit read_task_exit(const boost::json::object& task, const WatchedContainer& watched,
                          const std::optional<std::string>& first_to_stop) {
  const boost::json::object* container = find_task_container(task, watched.name);
  const std::string_view stop_reason = codec::find_text(&task, "stoppedReason");
  RemoteExit exit{.was_stopped = stop_reason == kEcsStopReason};
  if (const auto code = codec::find_number(container, "exitCode"))
    exit.code = static_cast<std::int32_t>(std::clamp(*code, -2e9, 2e9));
  if (const auto at = codec::find_number(&task, "stoppedAt"))
    exit.at = Instant::from_unix_nanos(static_cast<std::int64_t>(std::clamp(*at, 0.0, 9e9) * 1e9));
  std::string cause;
  if (!exit.code) {
    cause = join_reasons("the task stopped without an exit code", stop_reason);
  } else if (was_task_stopped_from_outside(task)) {
    cause = join_reasons("the task was stopped while it ran",
                         stop_reason.empty() ? codec::find_text(&task, "stopCode") : stop_reason);
  } else {
    cause = explain_other_container(task, watched, first_to_stop);
  }
  exit.has_failed = !cause.empty();
  exit.reason = join_reasons(cause, codec::find_text(container, "reason"));
  return exit;
}

std::string join_reasons(std::string_view first, std::string_view second) {
  return fmt::format("{}{}{}", first, first.empty() || second.empty() ? "" : ": ", second);
}

}  // namespace dkron::executor
