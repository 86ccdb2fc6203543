// CalendarExtender: expands recurring calendars further before they run out. A duty of the leader,
// on the main loop's thread.
#pragma once

#include <memory>
#include <vector>

#include "core/runner/services.h"
#include "core/state/calendars/calendars.h"
#include "core/state/control.h"

namespace dkron::leader {

// The changes that extend the calendars which need it. Logs those that cannot be extended.
std::vector<state::CalendarChange> plan_extensions(const store::Reader& reader, Instant now);

class CalendarExtender {
 public:
  // A calendar is extended a year before it runs out, so a failed attempt can wait for the next.
  static constexpr Duration kInterval = hours(1);

  CalendarExtender(const runner::Services& services, state::Control& control)
      : services_(services), control_(control), timer_(services.loop.make_timer()) {}

  void start();
  void stop() { timer_->cancel(); }

 private:
  const runner::Services& services_;
  state::Control& control_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::leader
