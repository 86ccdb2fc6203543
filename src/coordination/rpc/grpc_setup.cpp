#include "coordination/rpc/grpc_setup.h"

#include <absl/synchronization/mutex.h>
#include <grpc/support/log.h>

#include <mutex>

#include "lib/base/log.h"

namespace dkron::rpc {
namespace {

void write_line(gpr_log_func_args* line) {
  if (line->severity == GPR_LOG_SEVERITY_DEBUG) return;
  log::debug("rpc: Message from the gRPC library", {{"text", line->message}});
}

}  // namespace

void set_up_grpc() {
  static std::once_flag once;
  std::call_once(once, [] {
    gpr_set_log_function(write_line);
    // Debian's build looks for deadlocks at every lock, and keeps a stack trace for each.
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  });
}

}  // namespace dkron::rpc
