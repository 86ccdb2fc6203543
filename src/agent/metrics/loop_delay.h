// LoopDelay: measures how late the main loop runs a timer, which is how long any scheduled run,
// heartbeat or request would have waited at that moment. Main loop's thread.
#pragma once

#include <memory>

#include "coordination/cluster/health/recent_stalls.h"
#include "lib/base/task_loop.h"
#include "lib/telemetry/metrics.h"

namespace dkron::agent {

class LoopDelay {
 public:
  static constexpr Duration kInterval = milliseconds(100);

  LoopDelay(TaskLoop& loop, telemetry::Metrics& metrics);

  cluster::Stalls stalls() const;

 private:
  void start_timer();

  const telemetry::Histogram delays_;
  const std::unique_ptr<Timer> timer_;
  cluster::RecentStalls stalls_;
};

}  // namespace dkron::agent
