// Whether the cluster has dealt with a time or a step since a recovery, without the old servers.
#pragma once

#include "core/state/txn.h"

namespace dkron::state {

// Sets `is_settled` if the work of this unknown run has since been started again, marked or
// dismissed. It must then get no retries or further steps, so it is left to its node's run report.
Result<void> find_settled_work(Txn& txn, const store::RecallRunCommand& run, bool* is_settled);

}  // namespace dkron::state
