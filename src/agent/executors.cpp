#include "agent/executors.h"

#include <algorithm>
#include <array>

#include "domain/config/safe_defaults.h"
#include "extensions/executor/brokers.h"
#include "extensions/executor/builtin.h"
#include "extensions/executor/containers.h"
#include "lib/base/assert.h"
#include "lib/base/text/go_text.h"

namespace dkron::agent {
namespace {

struct BuiltinNeeds {
  const config::Config& config;
  net::Loop& loop;
  process::Spawner& spawner;
};

// The names are needed before there is a loop, when the settings are checked.
struct BuiltinExecutor {
  std::string_view name;
  executor::Descriptor (*describe)(const BuiltinNeeds&);
};

executor::Descriptor describe_shell(const BuiltinNeeds& needs) {
  const auto& shell = needs.config.shell;
  return executor::shell_descriptor(needs.loop, needs.spawner,
                                    {.words_of_4_0 = shell.words_of_4_0,
                                     .env_allow = shell.env_allow,
                                     .job_directory = needs.config.job_dir,
                                     .env_own = config::own_variables(needs.config),
                                     .env_pass = shell.env_pass});
}

executor::Descriptor describe_docker(const BuiltinNeeds& needs) {
  return executor::docker_descriptor(needs.loop, needs.config.allows_privileged_containers);
}

template <auto Describe>
executor::Descriptor describe_with_loop(const BuiltinNeeds& needs) {
  return Describe(needs.loop);
}

constexpr std::array kBuiltinExecutors = {
    BuiltinExecutor{"docker", describe_docker},
    BuiltinExecutor{"ecs", describe_with_loop<executor::ecs_descriptor>},
    BuiltinExecutor{"gcppubsub", describe_with_loop<executor::pubsub_descriptor>},
    BuiltinExecutor{"grpc", describe_with_loop<executor::grpc_descriptor>},
    BuiltinExecutor{"http", describe_with_loop<executor::http_descriptor>},
    BuiltinExecutor{"kafka", describe_with_loop<executor::kafka_descriptor>},
    BuiltinExecutor{"kubernetes", describe_with_loop<executor::kubernetes_descriptor>},
    BuiltinExecutor{"nats", describe_with_loop<executor::nats_descriptor>},
    BuiltinExecutor{"rabbitmq", describe_with_loop<executor::rabbitmq_descriptor>},
    BuiltinExecutor{"shell", describe_shell},
};

}  // namespace

Result<void> check_allowed_executors(const std::vector<std::string>& allowed,
                                     const std::vector<std::string>& plugins) {
  for (const std::string& name : allowed) {
    if (std::ranges::contains(plugins, name)) continue;
    if (std::ranges::contains(kBuiltinExecutors, name, &BuiltinExecutor::name)) continue;
    std::string text = "config: executors-allow: unknown executor ";
    text.append(go::quote(name)).append("; use ");
    for (const BuiltinExecutor& builtin : kBuiltinExecutors) text.append(builtin.name).append(", ");
    return invalid(text.append("the name of an installed plugin, or none"));
  }
  return {};
}

void describe_builtin_executors(const config::Config& config, net::Loop& loop,
                                process::Spawner& spawner, executor::Registry* registry) {
  for (const BuiltinExecutor& builtin : kBuiltinExecutors) {
    registry->add(builtin.describe({config, loop, spawner}));
    DK_ASSERT(registry->find(builtin.name) != nullptr);
  }
}

void add_builtin_executors(const config::Config& config, net::Loop& loop, process::Spawner& spawner,
                           executor::Registry* registry) {
  describe_builtin_executors(config, loop, spawner, registry);
  if (config.allowed_executors) registry->allow_only(*config.allowed_executors);
  // Creating it takes descriptors and threads, and cannot fail gracefully if they have run out.
  registry->get("http");
}

}  // namespace dkron::agent
