#include "lib/process/shutdown/shutdown_query.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <string>
#include <string_view>

#include "lib/base/clock.h"

namespace dkron::process {

ShutdownQuery::ShutdownQuery() : deadline_(system_clock().steady() + kTimeout) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) != 0) return;
  output_ = UniqueFd(ends[0]);
  const UniqueFd input(ends[1]);
  std::string program = "systemctl";
  std::string verb = "is-system-running";
  const std::array<char*, 3> arguments{program.data(), verb.data(), nullptr};
  const std::array<char*, 1> environment{nullptr};
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, input.get(), STDOUT_FILENO);
  ::posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
  // The node's PATH is chosen for its jobs, and may lack the system's directories.
  for (const char* path : {"/usr/bin/systemctl", "/bin/systemctl", "systemctl"}) {
    if (::posix_spawnp(&pid_, path, &actions, nullptr, arguments.data(), environment.data()) == 0)
      break;
    pid_ = 0;
  }
  ::posix_spawn_file_actions_destroy(&actions);
}

ShutdownQuery::~ShutdownQuery() {
  if (pid_ == 0) return;
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

std::optional<bool> ShutdownQuery::is_shutting_down() const {
  if (pid_ == 0) return false;
  std::array<char, 64> state{};
  const ssize_t size = ::read(output_.get(), state.data(), state.size() - 1);
  if (size < 0 && errno == EAGAIN && system_clock().steady() < deadline_) return std::nullopt;
  return std::string_view(state.data()).starts_with("stopping");
}

}  // namespace dkron::process
