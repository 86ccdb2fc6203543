// A change that moves a job's times must not bring back one that has an outcome.
//
// If the delay of `jitter` grows, the time 02:00 that has just run would come due again at 02:07.
// With `on_closed`, it would do so on another day when a calendar changes. The job's state
// therefore keeps its last decided time, as the change has placed it, in `decided_until`, and
// set_next_time() accepts no time up to there. Moves between days need the host's time zones, so
// the command brings that value. Pure functions, thread-safe.
#pragma once

#include "lib/base/time.h"
#include "store.pb.h"

namespace dkron::state {

// The job's `decided_until` after an edit at `now`. Zero unless it is later than `last_instant`.
Instant move_decided_time(const store::JobDefinition& before, const store::JobDefinition& after,
                          Instant last_instant, Instant decided_until, Instant now);

}  // namespace dkron::state
