// The event `missed` for a time that is skipped because a need was not met. Raft thread.
#pragma once

#include "core/state/start/need_status.h"
#include "core/state/txn.h"

namespace dkron::state {

// From this version on, the event says nothing about a job that its owners may not read.
inline constexpr ClusterVersion kHiddenNeedsVersion = 11;

Result<void> report_unmet_need(Txn& txn, const store::JobState& job, const store::NeedStatus& unmet,
                               Instant time, Instant now);

}  // namespace dkron::state
