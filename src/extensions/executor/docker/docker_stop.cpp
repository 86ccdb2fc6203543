#include "extensions/executor/docker/docker_stop.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "lib/base/clock.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

// How long after the exit its event is waited for.
constexpr Duration kExitEventDelay = seconds(2);
constexpr std::size_t kEventLimitBytes = std::size_t{1024} * 1024;
// Docker keeps this many events, and only in memory.
constexpr std::ptrdiff_t kDockerEventBuffer = 256;
// SIGINT, SIGQUIT, SIGKILL and SIGTERM. Podman does not name the signal.
constexpr std::array<std::string_view, 5> kStopSignals = {"2", "3", "9", "15", ""};

struct ContainerEvents {
  bool has_any = false;
  bool has_exit = false;
  bool has_stop = false;
};

void add_container_event(std::string_view line, const StoppedContainer& container,
                         ContainerEvents* events) {
  const auto parsed = codec::parse_object(line);
  const boost::json::object* event = parsed ? &*parsed : nullptr;
  const std::string_view action = codec::find_text(event, "Action");
  const std::string_view signal = codec::find_text(
      codec::find_object(codec::find_object(event, "Actor"), "Attributes"), "signal");
  const bool is_stop_signal =
      container.has_own_stop_signal || std::ranges::contains(kStopSignals, signal);
  if (!action.empty()) events->has_any = true;
  if (action == "die" || action == "died") events->has_exit = true;
  if (action == "stop" || action == "restart" || (action == "kill" && is_stop_signal))
    events->has_stop = true;
}

Result<ContainerEvents> read_container_events(DockerEngine& engine, const RemoteCall& call,
                                              const StoppedContainer& container,
                                              Instant exited_at) {
  // Podman sends nothing for a period that is over.
  const Instant from = engine.is_podman() ? std::max(exited_at, system_clock().wall()) : exited_at;
  const std::string filters =
      JsonWriter::object().key("container").begin_array().value(container.id).take();
  ContainerEvents events;
  std::string line;
  const auto read = engine.send(
      call, {.what = "cannot read the engine's events",
             .method = "GET",
             .path = fmt::format(
                 "/events?since={}&until={}&filters={}", container.created_at.unix_seconds() - 1,
                 (from + kExitEventDelay).unix_seconds() + 1, net::encode_query(filters)),
             .on_body = [&](std::string_view bytes) {
               line.append(bytes);
               for (std::size_t end = 0; (end = line.find('\n')) != std::string::npos;
                    line.erase(0, end + 1))
                 add_container_event(std::string_view(line).substr(0, end), container, &events);
               return !events.has_exit && line.size() <= kEventLimitBytes;
             }});
  if (!read && !events.has_exit) return fail(read.error());
  return events;
}

// Podman often omits the event of a stop. Newer versions show the stop in this field.
Result<bool> was_stopped_by_podman_user(DockerEngine& engine, const RemoteCall& call,
                                        const StoppedContainer& container) {
  DK_ASSIGN(const auto body, engine.send(call, {.what = "cannot inspect the container",
                                                .method = "GET",
                                                .path = "/libpod/containers/" +
                                                        net::encode_segment(container.id) + "/json",
                                                .is_podman_api = true}));
  const auto described = codec::parse_object(body);
  const boost::json::object* state = codec::find_object(described ? &*described : nullptr, "State");
  return state != nullptr && state->contains("StoppedByUser") && state->at("StoppedByUser") == true;
}

// For a container of which Docker has no events. Without live-restore, a Docker that shuts down
// stops its containers.
Result<bool> may_restart_have_stopped_it(DockerEngine& engine, const RemoteCall& call) {
  DK_ASSIGN(const auto body, engine.send(call, {"cannot query the engine", "GET", "/info"}));
  auto info = codec::parse_object(body).value_or(boost::json::object());
  const auto now = parse_rfc3339(codec::find_text(&info, "SystemTime"));
  if (info["LiveRestoreEnabled"] != false || !now) return false;
  DK_ASSIGN(const auto events,
            engine.send(call, {"cannot read the engine's events", "GET",
                               fmt::format("/events?since=1&until={}", now->unix_seconds() + 1)}));
  return std::ranges::count(events, '\n') < kDockerEventBuffer;
}

Result<void> find_outside_stop(DockerEngine& engine, const RemoteCall& call,
                               const StoppedContainer& container, RemoteExit* exit) {
  DK_ASSIGN(auto events, read_container_events(engine, call, container,
                                               exit->at.value_or(system_clock().wall())));
  if (!events.has_stop && engine.is_podman()) {
    DK_ASSIGN(events.has_stop, was_stopped_by_podman_user(engine, call, container));
  }
  if (events.has_stop) {
    exit->has_failed = true;
    exit->reason = "the container was stopped while it ran";
  } else if (!events.has_any && !engine.is_podman()) {
    DK_ASSIGN(exit->has_failed, may_restart_have_stopped_it(engine, call));
    exit->is_lost = exit->has_failed;
    if (exit->has_failed)
      exit->reason =
          "the engine has restarted, and may have stopped the container before it was done";
  }
  return {};
}

}  // namespace

StoppedContainer read_stopped_container(const boost::json::object& container) {
  const std::string_view signal =
      codec::find_text(codec::find_object(&container, "Config"), "StopSignal");
  return {std::string(codec::find_text(&container, "Id")),
          parse_rfc3339(codec::find_text(&container, "Created")).value_or(system_clock().wall()),
          !signal.empty() && signal != "SIGTERM" && signal != "15"};
}

Result<void> note_outside_stop(DockerEngine& engine, RemoteCall& call,
                               const StoppedContainer& container, RemoteExit* exit) {
  auto found = find_outside_stop(engine, call, container, exit);
  if (found || is_temporary_engine_error(found.error())) return found;
  call.warn("it is unknown whether the container was stopped from outside: " +
            found.error().message);
  return {};
}

}  // namespace dkron::executor
