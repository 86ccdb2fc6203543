// StoreLease: lets threads read a store that may be closed while they hang elsewhere. Thread-safe.
#pragma once

#include <atomic>
#include <mutex>
#include <shared_mutex>
#include <type_traits>

#include "storage/store/store.h"

namespace dkron::archive {

class StoreLease {
 public:
  explicit StoreLease(const store::Store& store) : store_(store) {}

  // Calls `use` with a snapshot of the store. A long call must end soon after canceled() is set.
  template <class Use>
  std::invoke_result_t<Use, const store::Reader&> read(Use use) const {
    const std::shared_lock lock(mutex_);
    if (is_canceled_) return fail(ErrorCode::Canceled, "the server is shutting down");
    return use(*store_.snapshot());
  }
  const std::atomic<bool>& canceled() const { return is_canceled_; }
  // Once it has returned, the store is no longer used.
  void cancel() {
    is_canceled_ = true;
    const std::unique_lock readers_have_left(mutex_);
  }

 private:
  const store::Store& store_;
  mutable std::shared_mutex mutex_;  // Shared by the readers of the store.
  std::atomic<bool> is_canceled_{false};
};

}  // namespace dkron::archive
