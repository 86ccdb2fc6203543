// VirtualLoop: a clock that jumps from one timer to the next, with a queue of tasks. One thread.
//
// Each component uses a lane. Timers that end at the same instant run in the order of their lanes,
// so that the outcome of a tie does not depend on when they were started.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <tuple>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/task_loop.h"

namespace dkron::simulate {

class VirtualLoop final : public Clock {
 public:
  enum class Rank : std::uint8_t { Outages, Nodes, Runner, Launcher };

  // Work for worker threads runs as an ordinary task.
  class Lane final : public TaskLoop, public Workers {
   public:
    Lane(VirtualLoop& loop, Rank rank) : loop_(loop), rank_(rank) {}
    void post(Task task) override;
    Post poster() override;
    std::unique_ptr<Timer> make_timer() override;
    bool try_post(Task task) override;
    std::uint64_t worker_tasks() const { return worker_tasks_; }

   private:
    VirtualLoop& loop_;
    const Rank rank_;
    std::uint64_t worker_tasks_ = 0;
  };

  explicit VirtualLoop(Instant start) : start_(start) {}

  Instant wall() const override { return start_ + elapsed_; }
  Duration steady() const override { return elapsed_; }

  // Runs tasks until none is left. No time passes.
  void run_tasks();
  // Runs the next timer and the tasks that follow from it. False if no timer ends before `limit`.
  bool run_next_timer(Instant limit);

 private:
  class VirtualTimer;
  using TimerKey = std::tuple<Duration, Rank, std::uint64_t>;

  const Instant start_;
  Duration elapsed_{0};
  std::vector<Task> tasks_;
  std::map<TimerKey, Task> timers_;
  std::uint64_t started_timers_ = 0;
};

}  // namespace dkron::simulate
