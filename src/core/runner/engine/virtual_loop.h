// VirtualLoop: a queue of tasks and timers on a clock that moves only when it is told to.
//
// `dkron simulate`, drills, the simulators and unit tests all run on it. A component may use a
// lane. Timers that end at the same instant run in the order of their lanes, so that the outcome of
// a tie does not depend on when they were started. One thread.
#pragma once

#include <compare>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/task_loop.h"

namespace dkron::runner {

// Setting only `wall_now` steps the wall clock.
struct VirtualClock : Clock {
  explicit VirtualClock(Instant start) : wall_now(start) {}
  Instant wall() const final { return wall_now; }
  Duration steady() const final { return steady_now; }
  void advance(Duration length) {
    wall_now = wall_now + length;
    steady_now += length;
  }

  Instant wall_now;
  Duration steady_now{0};
};

class VirtualLoop final : public TaskLoop {
 public:
  enum class Rank : std::uint8_t { Outages, Nodes, Runner, Launcher };

  struct TimerId {
    Duration at{0};  // Steady time.
    Rank rank = Rank::Runner;
    std::uint64_t number = 0;  // No timer has 0.
    friend auto operator<=>(const TimerId&, const TimerId&) = default;
  };

  // Work for worker threads runs as an ordinary task.
  class Lane final : public TaskLoop, public Workers {
   public:
    Lane(VirtualLoop& loop, Rank rank) : loop_(loop), rank_(rank) {}
    void post(Task task) override { loop_.post(std::move(task)); }
    Post poster() override { return loop_.poster(); }
    std::unique_ptr<Timer> make_timer() override;
    bool try_post(Task task) override;
    std::uint64_t worker_tasks() const { return worker_tasks_; }

   private:
    VirtualLoop& loop_;
    const Rank rank_;
    std::uint64_t worker_tasks_ = 0;
  };

  explicit VirtualLoop(VirtualClock& clock) : clock_(clock) {}

  void post(Task task) override { tasks_.push_back(std::move(task)); }
  Post poster() override;
  std::unique_ptr<Timer> make_timer() override;

  // A timer that no object owns.
  TimerId schedule(Duration delay, Task task, Rank rank = Rank::Runner);
  void cancel(const TimerId& id) { timers_.erase(id); }
  std::optional<TimerId> next_timer() const;

  // Runs tasks until none is left. No time passes.
  void run_tasks();
  // Removes the posted tasks, so that a test can deliver them later.
  std::deque<Task> take_tasks() { return std::exchange(tasks_, {}); }
  // Moves the clock to the next timer, which must exist, and runs it and the tasks that follow.
  void run_next_timer();
  // The same, but returns false instead if no timer ends before `limit`.
  bool run_next_timer(Instant limit);
  // Runs the tasks and the timers that are due. No time passes.
  void run();
  // Moves the clock in one step, so timers that end within `length` run late.
  void pass(Duration length);

 private:
  class VirtualTimer;

  VirtualClock& clock_;
  std::deque<Task> tasks_;
  std::map<TimerId, Task> timers_;
  std::uint64_t started_timers_ = 0;
};

}  // namespace dkron::runner
