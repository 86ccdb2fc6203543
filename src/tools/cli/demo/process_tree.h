// ProcessTree: a program, and everything that it starts, which cannot outlive this object.
//
// The program's parent is a supervisor process, which also inherits the program's orphans, such as
// a node's reaper and its jobs. The supervisor kills them all when its socket closes, so that also
// happens if this process is killed. It has its own session, which keeps the signals of a terminal
// or a process group away from it. Blocks; only for a process with one thread.
#pragma once

#include <sys/types.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/file.h"

namespace dkron::cli {

// Runs `body` in a child that has all signals blocked, and only the standard streams and `kept`.
Result<pid_t> fork_helper(std::vector<int> kept, const std::function<void()>& body);

class ProcessTree {
 public:
  struct Program {
    std::vector<std::string> arguments;  // The first is the program's path.
    std::map<std::string, std::string> environment;
    Path directory;
    Path log{};  // Empty: it shares this process's streams and terminal.
  };

  // The supervisor keeps `lease` open until the last process of the tree has ended.
  static Result<std::unique_ptr<ProcessTree>> start(Program program, int lease);
  ~ProcessTree();
  ProcessTree(const ProcessTree&) = delete;
  ProcessTree& operator=(const ProcessTree&) = delete;

  // Both concern the program alone. wait() gives its exit status, or nullopt while it is running.
  void send_signal(int number) const;
  std::optional<int> wait(Duration timeout);
  bool is_empty() const;

 private:
  ProcessTree(pid_t supervisor, UniqueFd socket)
      : supervisor_(supervisor), socket_(std::move(socket)) {}

  pid_t supervisor_;
  UniqueFd socket_;  // Carries signal numbers to the supervisor, and the exit status back.
  std::optional<int> status_;
};

}  // namespace dkron::cli
