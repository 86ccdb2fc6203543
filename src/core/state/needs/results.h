// The results of needed jobs by scheduled time. They are kept apart from executions, which
// keep_executions can remove at once. Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/state/start/waiting_times.h"
#include "history.pb.h"

namespace dkron::state {

inline constexpr std::string_view kNeededResultRows = "y/nr/";
inline constexpr std::string_view kManualSuccessRows = "y/nm/";
inline constexpr std::string_view kNeededJobRows = "y/nc/";

store::NeedStatus::State need_state_of(store::RunSummary::Outcome outcome);
store::NeedStatus::State need_state_of(const store::PipelineStep& step);
// For a job's status, or the result of a backfilled or reported run.
store::NeedStatus::State need_state_of(std::string_view result);

// False only if no job has `needs`.
Result<bool> is_any_job_needed(const store::Reader& reader);

// The scheduled time of the run, or of its pipeline run; zero if it has none.
Instant time_served_by(const store::OpenGroup& run);

// The latest time up to `until` for which the job has one of these rows; zero if there is none.
Result<Instant> find_latest_row_time(const store::Reader& reader, std::string_view rows,
                                     std::uint64_t uid, Instant until);

}  // namespace dkron::state
