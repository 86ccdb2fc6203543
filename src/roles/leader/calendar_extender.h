// CalendarExtender: expands recurring calendars further before they run out. A duty of the leader,
// on the main loop's thread.
#pragma once

#include <vector>

#include "core/runner/engine/term.h"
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
      : services_(services), control_(control) {}

  void start();
  void stop() { term_.end(); }

 private:
  void extend();

  const runner::Services& services_;
  state::Control& control_;
  runner::Term term_{services_};
};

}  // namespace dkron::leader
