// Scheduler: a heap of next fire times, driven by a clock; says which jobs are due.
//
// Knows nothing of jobs but (uid, next). Sleeps on the monotonic clock for at most kRecheck and
// looks at the wall clock anew, so that steps of the wall clock and a sleeping machine are noticed
// within a second. A due job leaves the heap; whoever handles it puts it back with its following
// instant. Main loop's thread only.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/task_loop.h"

namespace dkron::scheduler {

struct Due {
  std::uint64_t uid = 0;
  Instant instant;  // The job's next activation, after which more may be due.
};

class Scheduler {
 public:
  static constexpr Duration kRecheck = seconds(1);
  // A tick that comes this much later than asked for is reported: the leader does not tick.
  static constexpr Duration kLateTick = seconds(2);
  // A wall clock that was set by more than this is reported.
  static constexpr Duration kClockStep = seconds(1);
  // A wall clock that went back by more than this asks for new activations (on_clock_back).
  static constexpr Duration kClockBack = minutes(5);
  // Further due jobs are reported in the next turn of the loop.
  static constexpr std::size_t kDuePerTick = 8'192;
  static constexpr std::size_t kSoonPerTick = 4'096;

  struct Callbacks {
    std::function<void(std::vector<Due>)> on_due;  // In order of their instants.
    std::function<void()> on_clock_back;
    // Optional: the first jobs that will be due within `lead`, in order. It is only a hint, which
    // leaves out jobs that are set at short notice.
    std::function<void(std::vector<Due>)> on_soon{};
    Duration lead{0};
  };

  // A longer `recheck` is for a virtual clock, which never steps.
  Scheduler(TaskLoop& loop, const Clock& clock, Callbacks callbacks, Duration recheck = kRecheck);

  void start();
  void stop();  // Keeps the heap; nothing becomes due until start().
  bool is_running() const { return running_; }
  // What was due before this had nobody to tell of it: the start, or the end of the last gap
  // between two ticks (a sleeping machine, a step of the clock).
  Instant awake_since() const { return awake_since_; }

  // Sets or moves a job; a zero `next` removes it.
  void set(std::uint64_t uid, Instant next);
  // The same, but it never moves a job to a later time.
  void bring_forward(std::uint64_t uid, Instant next);
  void remove(std::uint64_t uid);
  void clear();
  std::size_t size() const { return next_.size(); }
  // The nearest instant, which may have passed; nullopt when there is no job.
  std::optional<Instant> nearest();

  // What the timer does; public for tests with a manual clock.
  void tick();

 private:
  struct Entry {
    Instant next;
    std::uint64_t uid;
    bool operator>(const Entry& other) const {
      return next != other.next ? next > other.next : uid > other.uid;
    }
  };
  void arm();
  void check_clocks(Instant wall);
  std::vector<Due> take_due(Instant now);
  bool is_to_announce(Instant next) const;
  std::vector<Due> list_due(Instant until) const;
  bool is_stale(const Entry& entry) const;
  void pop();
  void compact();
  void drop_stale();

  const Clock& clock_;
  Callbacks callbacks_;
  const Duration recheck_;
  std::unique_ptr<Timer> timer_;
  bool running_ = false;
  Duration wake_at_{0};  // Monotonic time the timer was set to.
  Instant awake_since_;
  Instant announced_until_;
  Instant newest_wall_;  // Highest wall time seen.
  Instant last_wall_;    // Both clocks at the last tick.
  Duration last_steady_{0};
  // Entries whose time differs from next_ are stale and skipped; compact() bounds their number.
  std::vector<Entry> heap_;
  boost::unordered_flat_map<std::uint64_t, Instant> next_;
};

}  // namespace dkron::scheduler
