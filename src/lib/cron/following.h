// The step from one scheduled time to the next, which the scheduler and backfills share.
//
// Pure function, thread-safe.
#pragma once

#include "lib/cron/schedule.h"

namespace dkron::cron {

// The scheduled time after `instant`, or zero. @every counts from it, so that the phase stays.
inline Instant following(const Schedule& schedule, Instant instant) {
  switch (schedule.kind()) {
    case Schedule::Kind::Every: return instant + schedule.interval();
    case Schedule::Kind::Fields: return schedule.next_after(instant);
    // A run within the grace period of @after is its only run.
    case Schedule::Kind::At:
    case Schedule::Kind::After:
    case Schedule::Kind::Manually: break;
  }
  return Instant();
}

}  // namespace dkron::cron
