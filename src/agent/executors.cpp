#include "agent/executors.h"

#include "executor/builtin.h"

namespace dkron::agent {

void add_builtin_executors(const config::Config& config, net::Loop& loop, process::Spawner& spawner,
                           executor::Registry* registry) {
  registry->add(executor::shell_descriptor(loop, spawner,
                                           {config.shell.words_of_4_0, config.shell.env_allow}));
  registry->add(executor::http_descriptor(loop));
  // Creating it takes descriptors and threads, and cannot fail gracefully if they have run out.
  registry->get("http");
}

}  // namespace dkron::agent
