// The processes that a child leads.
#pragma once

#include <signal.h>
#include <sys/types.h>

#include <cerrno>

namespace dkron::process {

class ProcessGroup {
 public:
  explicit ProcessGroup(pid_t leader) : leader_(leader) {}
  // As Child::signal_group().
  bool signal(int number) {
    if (!is_gone_ && ::kill(-leader_, number) != 0 && errno == ESRCH) is_gone_ = true;
    return !is_gone_;
  }

 private:
  pid_t leader_;
  bool is_gone_ = false;
};

}  // namespace dkron::process
