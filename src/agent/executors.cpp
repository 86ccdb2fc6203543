#include "agent/executors.h"

#include "base/go_text.h"
#include "executor/builtin.h"

namespace dkron::agent {

Result<void> check_allowed_executors(const config::Config& config) {
  for (const std::string& name : config.allowed_executors.value_or(std::vector<std::string>())) {
    if (name == "http" || name == "shell") continue;
    return invalid("config: executors-allow: unknown executor " + go::quote(name) +
                   "; use http, shell, or none");
  }
  return {};
}

void add_builtin_executors(const config::Config& config, net::Loop& loop, process::Spawner& spawner,
                           executor::Registry* registry) {
  registry->add(executor::shell_descriptor(loop, spawner,
                                           {config.shell.words_of_4_0, config.shell.env_allow}));
  registry->add(executor::http_descriptor(loop));
  if (config.allowed_executors) registry->allow_only(*config.allowed_executors);
  // Creating it takes descriptors and threads, and cannot fail gracefully if they have run out.
  registry->get("http");
}

}  // namespace dkron::agent
