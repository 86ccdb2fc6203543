#include "child_process.h"

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <set>

namespace dkron::bench {
namespace {

struct RunningChildren {
  ~RunningChildren() {
    for (const pid_t pid : pids) ::kill(pid, SIGKILL);
  }
  std::set<pid_t> pids;
};

// A static object, because std::exit() destroys no local ones.
std::set<pid_t>& running_children() {
  static RunningChildren children;
  return children.pids;
}

}  // namespace

void fatal(const std::string& message) {
  std::fprintf(stderr, "bench: %s\n", message.c_str());
  std::exit(1);
}

pid_t start_child(const std::vector<std::string>& command, int fd, int child_fd) {
  std::vector<char*> argv;
  argv.reserve(command.size() + 1);
  for (const std::string& word : command) argv.push_back(const_cast<char*>(word.c_str()));
  argv.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, fd, child_fd);
  pid_t pid = 0;
  const int error =
      ::posix_spawn(&pid, command[0].c_str(), &actions, nullptr, argv.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) fatal("cannot start " + command[0]);
  running_children().insert(pid);
  return pid;
}

bool wait_for_child(pid_t pid) {
  int status = -1;
  ::waitpid(pid, &status, 0);
  running_children().erase(pid);
  return status == 0;
}

std::filesystem::path make_temporary_directory() {
  std::string pattern = (std::filesystem::temp_directory_path() / "dkron-bench-XXXXXX").string();
  if (::mkdtemp(pattern.data()) == nullptr) fatal("cannot create " + pattern);
  return pattern;
}

}  // namespace dkron::bench
