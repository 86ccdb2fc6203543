#include "extensions/executor/docker/docker_container.h"

#include <boost/json.hpp>
#include <utility>
#include <vector>

#include "extensions/executor/container_settings.h"
#include "extensions/executor/docker/docker_image.h"
#include "extensions/executor/docker/docker_log.h"
#include "extensions/executor/docker/docker_stop.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

// The previous attempt's container keeps a fixed name until it has been removed.
constexpr int kNameConflictTries = 10;
constexpr Duration kNameConflictBackoff = milliseconds(500);
// How long to wait for the exit after the log stream has ended, before it is opened again.
constexpr Duration kExitWait = seconds(5);
constexpr std::int32_t kKilledCode = 137;

struct ContainerState {
  std::string id;
  std::optional<RemoteExit> exit;  // Not set while it runs.
  std::vector<std::string> secrets;
  StoppedContainer stopped;
};

std::optional<RemoteExit> read_container_exit(const boost::json::object& container) {
  const boost::json::object* state = codec::find_object(&container, "State");
  const std::string_view status = codec::find_text(state, "Status");
  const std::string error(codec::find_text(state, "Error"));
  if (status == "created" || status == "configured" || status == "initialized")
    return RemoteExit{.reason =
                          "the container was not started" + (error.empty() ? "" : ": " + error)};
  if (status != "exited" && status != "dead" && status != "stopped") return std::nullopt;
  RemoteExit exit{.reason = error};
  if (const auto code = codec::find_number(state, "ExitCode"))
    exit.code = static_cast<std::int32_t>(std::clamp(*code, -1.0, 255.0));
  if (const auto at = parse_rfc3339(codec::find_text(state, "FinishedAt"))) exit.at = *at;
  const auto limit = codec::find_number(codec::find_object(&container, "HostConfig"), "Memory");
  if (const auto* killed = state->if_contains("OOMKilled"); killed != nullptr && *killed == true) {
    exit.reason = "the container ran out of memory";
  } else if (exit.code == kKilledCode && limit.value_or(0) > 0) {
    exit.reason = "the container was killed, and may have run out of memory";  // Podman never says.
  }
  return exit;
}

std::vector<std::string> read_container_secrets(const boost::json::object* config) {
  std::vector<std::string> environment;
  if (const boost::json::array* entries = codec::find_array(config, "Env")) {
    for (const boost::json::value& entry : *entries) {
      if (entry.is_string()) environment.emplace_back(entry.get_string());
    }
  }
  return find_secrets(environment);
}

class DockerContainer final : public RemoteWork {
 public:
  DockerContainer(DockerEngine engine, std::shared_ptr<DockerSweeper> sweeper,
                  DockerIdentity identity, std::optional<DockerLaunch> launch)
      : engine_(std::move(engine)),
        sweeper_(std::move(sweeper)),
        identity_(std::move(identity)),
        launch_(std::move(launch)),
        may_exist_(!launch_) {
    sweeper_->protect(identity_.attempt_id);
  }
  // A container whose result has not been recorded stays protected until the node has shut down.
  ~DockerContainer() override {
    if (!may_exist_) sweeper_->unprotect(identity_.attempt_id);
  }

  Result<std::string> launch(RemoteCall& call) override {
    if (auto created = pull_and_create(call, launch_.value()); !created)
      return fail(ErrorCode::Unavailable, std::move(created.error().message));
    const auto started = engine_.send(call, {"cannot start the container", "POST", path("/start")});
    // If the response was lost, follow() finds out whether the container has started.
    if (started || started.error().code == ErrorCode::OutcomeUnknown) return identity_.name;
    return fail(started.error());
  }

  Result<std::optional<RemoteExit>> follow(RemoteCall& call) override {
    auto state = inspect(call);
    if (!state) return fail(state.error());
    if (!state->exit) {
      // A live stream can miss the last lines, so the output is read again after the exit.
      static_cast<void>(copy_output(call, *state));
      const auto ended = engine_.send(
          call, {.what = "", .method = "POST", .path = path("/wait"), .timeout = kExitWait});
      if (!ended) call.pause(milliseconds(200));
      return std::nullopt;
    }
    if (!state->exit->code) return state->exit;
    // Before the output, because the engine soon forgets its events.
    if (!state->exit->was_stopped)
      DK_TRY(note_outside_stop(engine_, call, state->stopped, &*state->exit));
    const auto copied = copy_output(call, *state);
    if (copied) {
      call.end_output();
    } else if (is_temporary_engine_error(copied.error())) {
      return fail(copied.error());
    } else {
      call.warn(copied.error().message);
    }
    return state->exit;
  }

  Result<void> stop(RemoteCall& call) override {
    const auto state = inspect(call);
    if (!state) return fail(state.error());
    if (state->exit) return {};
    has_sent_stop_ = true;
    // The new name tells a restarted node why the container exited. The stop does not depend on it.
    static_cast<void>(engine_.send(call, {"", "POST", path("/rename?name=" + stopping_name())}));
    const auto grace = std::chrono::ceil<seconds>(identity_.kill_grace);
    const auto stopped =
        engine_.send(call, {.what = "cannot stop the container",
                            .method = "POST",
                            .path = path("/stop?t=" + std::to_string(grace.count())),
                            .timeout = Duration(0)});
    return stopped ? Result<void>() : fail(stopped.error());
  }

  Result<void> clean_up(RemoteCall& call) override {
    sweeper_->unprotect(identity_.attempt_id);
    if (!may_exist_) return {};
    const auto state = inspect(call);
    if (!state && state.error().code != ErrorCode::NotFound) return fail(state.error());
    if (state) {
      if (auto removed = remove_container(engine_, call, state->id); !removed) return removed;
    }
    if (sweeper_->claim_turn()) sweeper_->sweep(engine_, call, identity_.owner);
    return {};
  }

 private:
  std::string path(const std::string& action) const {
    return "/containers/" + (id_.empty() ? identity_.name : id_) + action;
  }

  std::string stopping_name() const { return "dkron-stopping-" + identity_.attempt_id; }

  Result<void> pull_and_create(RemoteCall& call, const DockerLaunch& launch) {
    if (launch.pull != DockerLaunch::Pull::Always) {
      auto created = create(call, launch);
      const bool lacks_image = !created && created.error().code == ErrorCode::NotFound;
      if (!lacks_image || launch.pull == DockerLaunch::Pull::Never) return created;
    }
    return pull_image(engine_, call, launch, cloud::process_environment).and_then([&] {
      return create(call, launch);
    });
  }

  Result<void> create(RemoteCall& call, const DockerLaunch& launch) {
    for (int tries = 1;; ++tries) {
      const auto body =
          engine_.send(call, {"cannot create the container", "POST",
                              "/containers/create?name=" + identity_.name, launch.request});
      may_exist_ = body || body.error().code == ErrorCode::OutcomeUnknown;
      if (body) {
        const auto created = codec::parse_object(*body);
        id_ = net::encode_segment(codec::find_text(created ? &*created : nullptr, "Id"));
        return {};
      }
      // Podman reports the conflict with status 500.
      const bool is_taken = body.error().code == ErrorCode::Conflict ||
                            body.error().message.contains("already in use");
      if (!is_taken || tries == kNameConflictTries) return fail(body.error());
      sweeper_->sweep(engine_, call, identity_.owner);
      if (!call.pause(kNameConflictBackoff)) return fail(body.error());
    }
  }

  // NotFound also if the name belongs to another container.
  Result<ContainerState> inspect(const RemoteCall& call) {
    auto state = inspect_at(call, path("/json"));
    if (state || !id_.empty() || state.error().code != ErrorCode::NotFound) return state;
    return inspect_at(call, "/containers/" + stopping_name() + "/json");
  }

  Result<ContainerState> inspect_at(const RemoteCall& call, const std::string& location) {
    const auto body = engine_.send(call, {"cannot inspect the container", "GET", location});
    if (!body) return fail(body.error());
    const auto container = codec::parse_object(*body);
    if (!container) return fail(ErrorCode::Corrupt, "the engine's response is not a JSON object");
    const boost::json::object* config = codec::find_object(&*container, "Config");
    if (codec::find_text(codec::find_object(config, "Labels"), kAttemptLabel) !=
        identity_.attempt_id)
      return fail(ErrorCode::NotFound, "another container has the name " + identity_.name);
    const std::string id(codec::find_text(&*container, "Id"));
    id_ = net::encode_segment(id);
    ContainerState state{id, read_container_exit(*container), read_container_secrets(config),
                         read_stopped_container(*container)};
    if (state.exit) {
      state.exit->was_stopped =
          has_sent_stop_ || codec::find_text(&*container, "Name").ends_with(stopping_name());
    }
    return state;
  }

  Result<void> copy_output(RemoteCall& call, const ContainerState& state) {
    if (!log_) {
      log_.emplace(state.secrets);
      call.begin_output(state.secrets);
    }
    log_->begin_response();
    const DockerLog::OnStream on_stream = std::bind_front(&RemoteCall::write_stream, &call);
    Result<std::string> output;
    const auto copied = engine_.send(
        call,
        {.what = "cannot read the container's output",
         .method = "GET",
         .path = path("/logs?stdout=1&stderr=1&timestamps=1") + (state.exit ? "" : "&follow=1"),
         .timeout = state.exit ? Duration(hours(1)) : Duration(0),
         .on_body = [&](std::string_view bytes) {
           output = log_->feed(bytes, on_stream);
           if (output) call.write(*output);
           return output.has_value();
         }});
    if (!output) return fail(output.error());
    if (!copied) return fail(copied.error());
    if (state.exit) call.write(log_->finish(on_stream));
    return {};
  }

  DockerEngine engine_;
  const std::shared_ptr<DockerSweeper> sweeper_;
  const DockerIdentity identity_;
  const std::optional<DockerLaunch> launch_;
  std::string id_;  // Encoded for a path. Empty until the engine has reported it.
  std::optional<DockerLog> log_;
  bool may_exist_;
  bool has_sent_stop_ = false;
};

}  // namespace

std::unique_ptr<RemoteWork> make_docker_container(DockerEngine engine,
                                                  std::shared_ptr<DockerSweeper> sweeper,
                                                  DockerIdentity identity,
                                                  std::optional<DockerLaunch> launch) {
  return std::make_unique<DockerContainer>(std::move(engine), std::move(sweeper),
                                           std::move(identity), std::move(launch));
}

}  // namespace dkron::executor
