#include "storage/raft/uv_timer.h"

#include <algorithm>
#include <utility>

#include "lib/base/assert.h"

namespace dkron::raft {

UvTimer::UvTimer(uv_loop_t& loop) : handle_(new Handle) {
  uv_timer_init(&loop, &handle_->timer);
  handle_->timer.data = handle_;
}

UvTimer::~UvTimer() {
  handle_->callback = nullptr;
  uv_close(reinterpret_cast<uv_handle_t*>(&handle_->timer),
           [](uv_handle_t* closed) noexcept { delete static_cast<Handle*>(closed->data); });
}

void UvTimer::start(Duration delay, Task callback) {
  handle_->callback = std::move(callback);
  const auto delay_ms = std::chrono::ceil<milliseconds>(std::max(delay, Duration(0))).count();
  const auto on_time = [](uv_timer_t* timer) noexcept {
    // The callback may start the timer anew, or end it.
    const Task due = std::exchange(static_cast<Handle*>(timer->data)->callback, nullptr);
    due();
  };
  const int status =
      uv_timer_start(&handle_->timer, on_time, static_cast<std::uint64_t>(delay_ms), 0);
  DK_ASSERT(status == 0);
}

void UvTimer::cancel() {
  uv_timer_stop(&handle_->timer);
  handle_->callback = nullptr;
}

}  // namespace dkron::raft
