// The outcome of a run, from its open row or from its executions.
//
// outcome_of() in open_run.h is the only function that decides it. A finished run has no open row,
// so finished_run_of() rebuilds its targets. Pure functions, except for those that take a reader.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/state/features.h"
#include "history.pb.h"
#include "storage/store/store.h"

namespace dkron::state {

// Each target gets the result of its last attempt, but an attempt that never started does not
// override a success. Only the targets are set.
store::OpenGroup finished_run_of(std::vector<store::Execution> attempts);
Result<std::vector<store::Execution>> read_attempts(const store::Reader& reader, std::uint64_t uid,
                                                    std::int64_t group);
Result<store::OpenGroup> read_finished_run(const store::Reader& reader, std::uint64_t uid,
                                           std::int64_t group);

// "running", "success", "cancelled", "partially_failed" or "failed". A run that waits is running.
std::string_view result_name(store::RunSummary::Outcome outcome);
// The `status` that a finished run gives its job. It has no value for a canceled run.
std::string_view status_of(const store::OpenGroup& run);
void set_job_status(ClusterVersion version, const store::JobDefinition& definition,
                    const store::OpenGroup& run, store::JobState* state);

// The HTTP status of 400 or above with which it succeeded, or 0.
std::uint32_t http_error_of(const store::Execution& attempt);
std::uint32_t http_error_of(const store::OpenGroup& run);

}  // namespace dkron::state
