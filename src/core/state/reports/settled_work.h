// Whether the cluster has dealt with a time or a step since a recovery, without the old servers.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include "lib/base/error.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::state {

// Whether the work of this unknown run has since been started again, marked or dismissed. Such a
// run must not continue with retries or further steps, so it is left to its node's run report.
Result<bool> is_settled_since_recovery(const store::Reader& reader,
                                       const store::RecallRunCommand& run);

}  // namespace dkron::state
