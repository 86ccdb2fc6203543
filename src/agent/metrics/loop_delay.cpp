#include "agent/metrics/loop_delay.h"

#include "lib/base/clock.h"

namespace dkron::agent {

LoopDelay::LoopDelay(TaskLoop& loop, telemetry::Metrics& metrics)
    : delays_(metrics.histogram("dkron.event_loop_delay_seconds",
                                "How late the main loop ran a timer, sampled ten times a second.",
                                {0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10})),
      timer_(loop.make_timer()) {
  timer_->start(Duration(0), [this] { start_timer(); });  // Starting the node is no delay.
}

cluster::Stalls LoopDelay::stalls() const {
  return stalls_.sum(system_clock().steady());
}

void LoopDelay::start_timer() {
  timer_->start(kInterval, [this, due = system_clock().steady() + kInterval] {
    const Duration now = system_clock().steady();
    delays_.observe(to_seconds(now - due));
    stalls_.add_delay(now - due, now);
    start_timer();
  });
}

}  // namespace dkron::agent
