// Reaper: the parent of the processes that Spawners start, in a small process of its own.
//
// How a process ended the kernel tells its parent only. So that an agent's crash or upgrade costs
// no exit status, the parent is a process that the agent forks off before it does anything else,
// and that stays until its last child has ended. What ended while nobody was there to write it
// down, it writes to a file beside the run's output (read_exit() in process.h).
//
// Each Spawner has a connection. The reaper starts what it is told to, tells how that ended, and
// collects the process once it is released: as long as its end is written down nowhere, a process
// stays as a zombie. A connection that ends releases nothing.
//
// Its main thread never waits for a start (starters.h) or an output (output_copier.h).
//
// It has no descriptor of its parent, leads its own session, and ignores the signals that end an
// agent. It ends by itself with the connections closed, no child left, and nobody left who writes
// to the output of one. `ps` shows it as "dkron reaper". For shutdowns, see interruption.h.
#pragma once

#include <sys/types.h>

#include <functional>
#include <utility>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/base/time.h"

namespace dkron::process {

class Reaper {
 public:
  // Behind the end of a connection; what has not been started by then is aborted.
  static constexpr Duration kGuardLimit = seconds(2);
  static constexpr const char* kProcessName = "dkron-reaper";

  // Only while this program has one thread. The reaper has its working directory, environment and
  // limits.
  static Result<Reaper> start();

  // A connection for one Spawner. While something may still be started for it, the reaper holds a
  // copy of `guard` (-1: none): with the lock of a directory, the next owner of the directory finds
  // that settled.
  Result<UniqueFd> connect(int guard = -1) const;

 private:
  explicit Reaper(UniqueFd control) : control_(std::move(control)) {}
  UniqueFd control_;
};

// Runs `body` in a copy of this process, such as the reaper, which exits afterwards. Only while
// there is one thread, because the copy would inherit the locks of the others.
Result<pid_t> start_helper(const std::function<void()>& body);

}  // namespace dkron::process
