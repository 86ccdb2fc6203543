// UvTimer: a Timer on a libuv loop, of whole milliseconds. Loop thread.
#pragma once

#include "lib/base/task_loop.h"
#include "storage/raft/libraft.h"

namespace dkron::raft {

class UvTimer final : public Timer {
 public:
  explicit UvTimer(uv_loop_t& loop);
  // The handle closes in a later turn of the loop, and needs nothing of this object for that.
  ~UvTimer() override;
  UvTimer(const UvTimer&) = delete;
  UvTimer& operator=(const UvTimer&) = delete;

  void start(Duration delay, Task callback) override;
  void cancel() override;

 private:
  struct Handle {
    uv_timer_t timer = {};
    Task callback;
  };
  Handle* const handle_;  // Deletes itself once it is closed.
};

}  // namespace dkron::raft
