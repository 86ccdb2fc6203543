// The scheduler pause: a replicated switch that stops all scheduled launches.
//
// Scheduled times that come due during a pause get no outcome until it ends. Then each job's
// missed-run policy decides about them, unless the resume skips them all. Pure functions,
// thread-safe.
#pragma once

#include <string>

#include "lib/base/time.h"
#include "storage/raft/node.h"
#include "store.pb.h"

namespace dkron::state {

// Older pauses are forgotten; the ledger keeps the reason, but not who paused and when.
inline constexpr int kPastPausesLimit = 16;

// For a recovery or a restore, which applies it directly to the Machine. This pause also holds
// retries, dependent jobs and all queued runs. The command raises the cluster
// version to 3, so that no server that ignores the pause can use the state.
raft::Command make_pause_command(Instant at, std::string by);

// The pause, current or past, that covers `instant`; null if there is none.
const store::SchedulerPause* find_pause(const store::SchedulerState& state, Instant instant);

// Scheduled times up to here are not launched because a resume skipped them; zero: none.
Instant skip_limit(const store::SchedulerState& state, Instant now);
// The same for the times that a lost region may have run.
Instant takeover_limit(const store::SchedulerState& state, Instant now);

// "since TIME by CLIENT", or "from TIME to TIME by CLIENT".
std::string describe(const store::SchedulerPause& pause);

}  // namespace dkron::state
