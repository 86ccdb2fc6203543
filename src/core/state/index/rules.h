// The apply rules of the due index (due_index.h).
#pragma once

#include <cstdint>

#include "core/state/txn.h"

namespace dkron::store {
class IndexDueTimesCommand;
}

namespace dkron::state {

Result<Outcome> apply_index_due_times(Txn& txn, const store::IndexDueTimesCommand& command);
// For a job that is being erased.
Result<void> uncount_job(Txn& txn, std::uint64_t uid);

// The only way for a rule to give a job its next time. The caller then stores the state.
//
// A launch can be committed while a command is on its way, so the time may have been decided by
// now. That time is refused, but not the command: `next` is then at most `last_instant`, which no
// rule launches, and which makes the leader propose the first undecided time at once.
Result<void> set_next_time(Txn& txn, store::JobState* state, const store::Time& proposed);
inline constexpr ClusterVersion kMovedTimesVersion = 11;
// Stores `decided_until`, unless the cluster is too old or it adds nothing to `last_instant`.
Result<void> set_decided_until(Txn& txn, Instant decided_until, store::JobState* state);

}  // namespace dkron::state
