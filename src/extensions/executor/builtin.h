// The executors that are part of the program: shell and http (spec executors 1 and 2).
//
// Both live on the main loop's thread, like every Executor, and must outlive their runs.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "extensions/executor/registry.h"
#include "lib/net/http/http_fetcher.h"
#include "lib/net/loop.h"
#include "lib/process/process.h"

namespace dkron::executor {

struct ShellOptions {
  // Agent option shell-words=4.0: backslash n and t give the letters, as Dkron did before 4.1.2.
  bool words_of_4_0 = false;
  // Agent option shell-env-allow: the agent's variables that a job sees, as names or patterns with
  // `*` and `?`. Empty: all but the settings of the agent and of the plugin protocol.
  std::vector<std::string> env_allow;
  // A process that KILL does not end (its file system hangs, or it is another user's) ends its run
  // as lost after this time.
  Duration kill_patience = seconds(60);
  // A run fails whose process has not been started after this time, or after its `timeout`.
  Duration start_limit = seconds(60);
  std::string job_directory{};  // The agent option job-dir, as an absolute path.
  // Patterns as in `env_allow`: the node's own credentials, which jobs see only if another list
  // names them, and the option shell-env-pass, whose variables jobs always see.
  std::vector<std::string> env_own{};
  std::vector<std::string> env_pass{};
};

// A canceled run is given this long between TERM and KILL when its job names no `kill_grace`.
inline constexpr Duration kCancelGrace = seconds(10);

std::unique_ptr<Executor> make_shell_executor(net::Loop& loop, process::Spawner& spawner,
                                              ShellOptions options = {});

Descriptor shell_descriptor(net::Loop& loop, process::Spawner& spawner,
                            const ShellOptions& options = {});

// Threads that prepare requests and write down answers. The requests themselves take none, and as
// many of them are in progress at once as net::Fetcher::kOpenLimit says; further runs wait.
inline constexpr std::size_t kHttpFileThreads = 4;

// `fetcher` is that of net::make_fetcher(), but in tests. Destroying the executor stops it and so
// breaks off requests under way.
std::unique_ptr<Executor> make_http_executor(net::Loop& loop,
                                             std::shared_ptr<net::Fetcher> fetcher);

Descriptor http_descriptor(net::Loop& loop);

}  // namespace dkron::executor
