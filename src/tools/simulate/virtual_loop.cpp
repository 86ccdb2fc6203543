#include "tools/simulate/virtual_loop.h"

#include <algorithm>
#include <utility>

namespace dkron::simulate {

class VirtualLoop::VirtualTimer final : public Timer {
 public:
  VirtualTimer(VirtualLoop& loop, Rank rank) : loop_(loop), rank_(rank) {}
  ~VirtualTimer() override { cancel(); }

  void start(Duration delay, Task callback) override {
    cancel();
    // A job's limits may be centuries, which would overflow. No range is as long as this.
    constexpr Duration kLongestDelay = hours(24 * 366 * 100);
    key_ = {loop_.elapsed_ + std::clamp(delay, Duration(0), kLongestDelay), rank_,
            ++loop_.started_timers_};
    loop_.timers_.emplace(key_, std::move(callback));
  }
  void cancel() override { loop_.timers_.erase(key_); }

 private:
  VirtualLoop& loop_;
  const Rank rank_;
  TimerKey key_{};
};

void VirtualLoop::Lane::post(Task task) {
  loop_.tasks_.push_back(std::move(task));
}

Post VirtualLoop::Lane::poster() {
  return [this](Task task) { post(std::move(task)); };
}

std::unique_ptr<Timer> VirtualLoop::Lane::make_timer() {
  return std::make_unique<VirtualTimer>(loop_, rank_);
}

bool VirtualLoop::Lane::try_post(Task task) {
  ++worker_tasks_;
  post(std::move(task));
  return true;
}

void VirtualLoop::run_tasks() {
  // A task may post others, which invalidates iterators.
  for (std::size_t next = 0; next < tasks_.size(); ++next) {
    const Task task = std::move(tasks_[next]);
    task();
  }
  tasks_.clear();
}

bool VirtualLoop::run_next_timer(Instant limit) {
  if (timers_.empty() || std::get<Duration>(timers_.begin()->first) >= limit - start_) return false;
  const auto timer = timers_.extract(timers_.begin());
  elapsed_ = std::get<Duration>(timer.key());
  timer.mapped()();
  run_tasks();
  return true;
}

}  // namespace dkron::simulate
