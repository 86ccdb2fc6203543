// Sampled: the latest result of a function that may block, which a worker calls periodically.
//
// A call that hangs occupies one worker, and the value stays as it was. Main loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "lib/base/run_on_worker.h"

namespace dkron::agent {

template <class Value>
class Sampled {
 public:
  static constexpr Duration kInterval = seconds(2);

  Sampled(TaskLoop& loop, Workers& workers, std::function<Value()> read)
      : loop_(loop), workers_(workers), read_(std::move(read)), timer_(loop.make_timer()) {
    sample_after(Duration(0));
  }

  const Value& value() const { return value_; }
  // To be called before the workers are destroyed.
  void stop() { timer_.reset(); }

 private:
  void sample_after(Duration delay) {
    if (timer_ == nullptr) return;
    timer_->start(delay, [this] {
      const auto keep = [this](Value value) {
        value_ = std::move(value);
        sample_after(kInterval);
      };
      if (!run_on_worker(workers_, loop_, read_, keep)) sample_after(kInterval);
    });
  }

  TaskLoop& loop_;
  Workers& workers_;
  const std::function<Value()> read_;
  std::unique_ptr<Timer> timer_;
  Value value_{};
};

}  // namespace dkron::agent
