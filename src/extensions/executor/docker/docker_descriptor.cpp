// The settings and checks of the docker executor.
#include <utility>

#include "extensions/executor/container_settings.h"
#include "extensions/executor/containers.h"
#include "extensions/executor/docker/docker_container.h"

namespace dkron::executor {
namespace {

// In addition to kill_grace.
constexpr Duration kDockerStopLimit = seconds(30);

std::vector<Setting> docker_settings() {
  using enum Setting::Type;
  using enum Setting::Use;
  return {
      {"image", "Image", Text, Required, "The image to run, such as alpine:3."},
      {"command", "Command", MultilineText, Common,
       "Replaces the image's command. Quotes group words, or use a JSON list. For pipes and "
       "variables, use sh -c "
       "'...'.",
       "", false, "cmd args"},
      {"volumes", "Volumes", Text, Common,
       "Paths on the engine's host or volume names to mount, as SOURCE:/PATH or SOURCE:/PATH:ro, "
       "separated by commas.",
       "", false, "mounts binds", Setting::Files::Mounts},
      {"entrypoint", "Entry point", Text, Rare, "Replaces the image's entry point."},
      {"pull", "Pull the image", Text, Rare, "When to pull the image: missing, always or never.",
       "missing"},
      {"registryAuth", "Registry login", Text, Rare,
       "USER:PASSWORD for the image's registry. The default is the node's docker login.", "", true},
      {"network", "Network", Text, Rare,
       "The name of a network, host or none. The default is the engine's."},
      {"user", "Run as", Text, Rare, "USER or USER:GROUP in the container.", "", false, "su"},
      {"workdir", "Working directory", Text, Rare, "The working directory in the container.", "",
       false, "cwd"},
      {"mem_limit", "Memory limit", Text, Rare, "The limit for memory and swap, such as 512MB.", "",
       false, "memory"},
      {"cpus", "CPU limit", Text, Rare,
       "The number of CPUs that the container may use, such as 1.5."},
      {"privileged", "Privileged", Boolean, Rare,
       "Run a privileged container. The node must set docker-allow-privileged.", "false"},
      {"labels", "Labels", Text, Rare, "The container's labels, as A=1,B=2 or a JSON object."},
      {"name", "Container name", Text, Rare,
       "A fixed name, which lets only one run use an engine at a time. By default, it is unique."},
      {"kill_grace", "Grace period", Duration, Rare,
       "The time between the stop signal and SIGKILL, after a timeout or cancellation.", "10s"},
  };
}

bool has_container_engine() {
  const auto engine = DockerEngine::locate(cloud::process_environment);
  return engine && engine->is_accessible();
}

Result<void> check_docker_run(const RunContext& context) {
  const auto rules =
      read_docker_identity(context)
          .and_then([&](const auto& found) { return read_docker_launch(context, found); })
          .and_then([&](const auto&) { return read_remote_rules(context.config); });
  return rules ? Result<void>() : fail(rules.error());
}

Result<RemotePlan> plan_docker_run(const RunContext& context, bool is_adopted,
                                   bool allows_privileged,
                                   const std::shared_ptr<DockerSweeper>& sweeper) {
  auto identity = read_docker_identity(context);
  if (!identity) return fail(identity.error());
  std::optional<DockerLaunch> launch;
  if (!is_adopted) {
    auto read = read_docker_launch(context, *identity);
    if (!read) return fail(read.error());
    if (read->is_privileged && !allows_privileged) {
      return invalid(
          "node " + context.node_name +
          " does not allow privileged containers; see its docker-allow-privileged setting");
    }
    launch = std::move(*read);
  }
  auto rules = read_remote_rules(context.config);
  if (!rules) return fail(rules.error());
  rules->stop_limit = identity->kill_grace + kDockerStopLimit;
  auto engine = DockerEngine::locate(cloud::process_environment);
  if (!engine) return fail(engine.error());
  return RemotePlan{
      make_docker_container(std::move(*engine), sweeper, std::move(*identity), std::move(launch)),
      std::move(*rules)};
}

}  // namespace

Descriptor docker_descriptor(TaskLoop& loop, bool allows_privileged) {
  const auto make = [&loop, allows_privileged] {
    return make_remote_executor(
        loop,
        {.name = "docker",
         .noun = "container",
         .plan =
             [allows_privileged, sweeper = std::make_shared<DockerSweeper>()](
                 const RunContext& context, const Handle* adopted) {
               return plan_docker_run(context, adopted != nullptr, allows_privileged, sweeper);
             },
         .config_to_keep =
             [](const Config& config) { return keep_settings(config, {"name", "kill_grace"}); }});
  };
  return make_container_descriptor({.name = "docker",
                                    .make = make,
                                    .settings = docker_settings(),
                                    .secret_examples = {{"registryAuth", "user:password"}},
                                    .is_usable_here = has_container_engine},
                                   check_docker_run);
}

}  // namespace dkron::executor
