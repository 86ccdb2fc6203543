#include "core/runner/engine/virtual_loop.h"

#include <algorithm>

#include "lib/base/assert.h"

namespace dkron::runner {

class VirtualLoop::VirtualTimer final : public Timer {
 public:
  VirtualTimer(VirtualLoop& loop, Rank rank) : loop_(loop), rank_(rank) {}
  ~VirtualTimer() override { cancel(); }

  void start(Duration delay, Task callback) override {
    cancel();
    id_ = loop_.schedule(delay, std::move(callback), rank_);
  }
  void cancel() override { loop_.cancel(id_); }

 private:
  VirtualLoop& loop_;
  const Rank rank_;
  TimerId id_;
};

std::unique_ptr<Timer> VirtualLoop::Lane::make_timer() {
  return std::make_unique<VirtualTimer>(loop_, rank_);
}

bool VirtualLoop::Lane::try_post(Task task) {
  ++worker_tasks_;
  post(std::move(task));
  return true;
}

Post VirtualLoop::poster() {
  return [this](Task task) { post(std::move(task)); };
}

std::unique_ptr<Timer> VirtualLoop::make_timer() {
  return std::make_unique<VirtualTimer>(*this, Rank::Runner);
}

VirtualLoop::TimerId VirtualLoop::schedule(Duration delay, Task task, Rank rank) {
  // A job's limits may be centuries, which would overflow. No range is as long as this.
  constexpr Duration kLongestDelay = hours(24 * 366 * 100);
  const TimerId id{clock_.steady_now + std::clamp(delay, Duration(0), kLongestDelay), rank,
                   ++started_timers_};
  timers_.emplace(id, std::move(task));
  return id;
}

std::optional<VirtualLoop::TimerId> VirtualLoop::next_timer() const {
  if (timers_.empty()) return std::nullopt;
  return timers_.begin()->first;
}

void VirtualLoop::run_tasks() {
  while (!tasks_.empty()) {
    const Task task = std::move(tasks_.front());
    tasks_.pop_front();
    task();
  }
}

void VirtualLoop::run_next_timer() {
  DK_ASSERT(!timers_.empty());
  const auto timer = timers_.extract(timers_.begin());
  clock_.advance(std::max(timer.key().at - clock_.steady_now, Duration(0)));
  timer.mapped()();
  run_tasks();
}

bool VirtualLoop::run_next_timer(Instant limit) {
  if (timers_.empty() || timers_.begin()->first.at - clock_.steady_now >= limit - clock_.wall_now)
    return false;
  run_next_timer();
  return true;
}

void VirtualLoop::run() {
  run_tasks();
  while (!timers_.empty() && timers_.begin()->first.at <= clock_.steady_now) run_next_timer();
}

void VirtualLoop::pass(Duration length) {
  clock_.advance(length);
  run();
}

}  // namespace dkron::runner
