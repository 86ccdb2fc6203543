// DrillSchedule: decides when this server runs a drill, and records the result.
//
// Every server with drill-interval has one. A drill starts with a replicated command that only one
// of them can win. The leader lets the followers go first, and drills only if none of them does, as
// when the backup is on its own disk. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "backup.pb.h"
#include "core/state/write.h"
#include "lib/base/clock.h"
#include "lib/base/task_loop.h"

namespace dkron::archive {

class DrillSchedule {
 public:
  static constexpr Duration kTick = seconds(1);
  static constexpr Duration kTimeLimit = hours(1);
  // An interval that is shorter takes the place of each of these.
  static constexpr Duration kStartDelay = minutes(10);
  static constexpr Duration kRetryDelay = minutes(15);
  static constexpr Duration kFollowerLead = minutes(1);

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    std::string node_name;
    std::string location;
    Duration interval;
    // The row, which may be a few seconds old. Nothing while drills cannot be recorded.
    std::function<std::optional<store::Drills>()> read;
    std::function<void(state::Write, state::OnWritten)> submit;
    std::function<bool()> is_leader;
    std::function<bool(const std::string& node)> is_alive;
    // Whether the cluster's current backup can be seen from this server.
    std::function<void(std::function<void(bool)>)> find_backup;
    // Drills what was found. The result is the time of the restored state.
    std::function<void(std::function<void(Result<Instant>)>)> run;
  };
  explicit DrillSchedule(Services services);

  // Whether a drill should have finished some time ago.
  bool is_overdue() const;

 private:
  Instant due_at(const store::Drills& drills) const;
  bool is_running(const store::Drills& drills) const;
  Duration follower_lead() const;
  void check_after(Duration delay);
  void check();
  void start(std::uint64_t number);
  void give_up(const store::Drills& drills);
  void finish(const Result<Instant>& result);
  void record_result();

  Services services_;
  std::unique_ptr<Timer> timer_;
  const Duration ready_at_;  // Steady time, like the next one.
  std::optional<Duration> due_since_;
  store::RecordDrillCommand own_;  // The latest drill that this process has run.
};

}  // namespace dkron::archive
