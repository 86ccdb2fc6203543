// The apply rules of the due index (due_index.h).
#pragma once

#include "core/state/txn.h"

namespace dkron::store {
class IndexDueTimesCommand;
}

namespace dkron::state {

Result<Outcome> apply_index_due_times(Txn& txn, const store::IndexDueTimesCommand& command);

// The only way for a rule to give a job its next time. The caller then stores the state.
Result<void> set_next_time(Txn& txn, store::JobState* state, const store::Time& next);

}  // namespace dkron::state
