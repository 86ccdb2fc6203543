// Steps that have been triggered and wait for their launch, and so have no run yet.
// Reads the disk: worker threads only.
#pragma once

#include <vector>

#include "core/state/history/run_search.h"

namespace dkron::api {

// A row has the time of its pipeline run.
Result<store::RunSummary> summarize_queued_step(const store::Reader& reader,
                                                const store::JobState& job, Instant now);

// Those of `follow_ups` that belong on the query's page.
Result<std::vector<store::RunSummary>> list_waiting_steps(
    const store::Reader& reader, const state::JobIndex& index,
    const std::vector<store::FollowUp>& follow_ups, const state::RunQuery& query);

}  // namespace dkron::api
