// An edit of `jitter` moves a job's times, and must not bring back one that has an outcome.
//
// If the delay grows, the time 02:00 that has just run would come due again at 02:07. The job's
// state therefore keeps its last decided time as the new delay would have placed it, in
// `decided_until`, and set_next_time() accepts no time up to there. Pure functions, thread-safe.
#pragma once

#include "core/state/features.h"
#include "lib/base/time.h"
#include "store.pb.h"

namespace dkron::state {

inline constexpr ClusterVersion kMovedTimesVersion = 11;

// The job's `decided_until` after an edit at `now`. Zero unless it is later than `last_instant`.
Instant move_decided_time(const store::JobDefinition& before, const store::JobDefinition& after,
                          Instant last_instant, Instant decided_until, Instant now);

}  // namespace dkron::state
