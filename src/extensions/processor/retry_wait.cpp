#include "extensions/processor/retry_wait.h"

#include "lib/base/clock.h"

namespace dkron::processor {

bool RetryWait::wait(Duration pause, Duration deadline) {
  if (system_clock().steady() + pause >= deadline) return false;
  std::unique_lock lock(mutex_);
  return !stopped_.wait_for(lock, pause, [this] { return is_stopped_; });
}

void RetryWait::stop() {
  const std::lock_guard lock(mutex_);
  is_stopped_ = true;
  stopped_.notify_all();
}

}  // namespace dkron::processor
