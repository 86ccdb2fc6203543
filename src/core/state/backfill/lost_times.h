// Scheduled times whose runs were lost, once their nodes have reported whether they started.
//
// A time whose run provably never started is started again, if the job's missed-run policy allows
// it. It then takes the path of a queued run whose turn has come, so pauses, holds and concurrency
// apply, and a new leader continues with it. These rules belong to backfills because a restart and
// a backfill must not both run the time. Raft thread.
#pragma once

#include "backfill.pb.h"
#include "core/state/start/policy.h"
#include "core/state/subject.h"
#include "core/state/txn.h"

namespace dkron::state {

Result<void> settle_lost_time(Txn& txn, const StartReport& report);

// For a queued time that is about to start or to be queued again. If it is a restart that is no
// longer wanted, for example after a pause, the verdict becomes Skip.
Result<void> review_restart(Txn& txn, const store::JobDefinition& definition,
                            const store::JobState& state, const StartRequest& request,
                            Verdict* verdict);

// Refuses a backfill that was planned before one of its times was started again or resumed.
Result<Outcome> check_not_restarted(Txn& txn, const store::StartBackfillCommand& command);

}  // namespace dkron::state
