// Scheduled times that are due or queued, and so have neither a run nor a row in the run index.
//
// Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/state/history/run_search.h"

namespace dkron::api {

// All due times of the job as one waiting row.
Result<std::optional<store::RunSummary>> find_due_times(const store::Reader& reader,
                                                        std::uint64_t uid, Instant now);

// At least those that belong on the query's page.
Result<std::vector<store::RunSummary>> list_due_times(const store::Reader& reader,
                                                      const state::JobIndex& index,
                                                      const state::RunQuery& query);

}  // namespace dkron::api
