// Which parts of a run report the state lacks. Reads the disk: worker threads and the Raft thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "lib/base/time.h"
#include "reports.pb.h"
#include "storage/store/store.h"

namespace dkron::state {

// Launches and runs in one command.
inline constexpr int kReportPageLimit = 1'000;
// Of one recovery. Part of the replicated semantics.
inline constexpr std::size_t kRepairedJobsLimit = 1'000;
inline constexpr std::string_view kUnreportedOutput =
    "the output of this run was lost in an outage";

Result<bool> is_new_launch(const store::Reader& reader, const store::ReportedLaunch& launch);

enum class AttemptRecord {
  Missing,
  Lost,   // The reported result can replace it.
  Final,  // The state has the result, or no longer keeps executions of that age.
};
Result<AttemptRecord> find_attempt_record(const store::Reader& reader, const store::JobState& job,
                                          const store::Execution& reported);

// The stored execution of the attempt, if a journal gave it, and so it lacks what `reported` has
// about its step and its inputs.
Result<std::optional<store::Execution>> find_without_step(const store::Reader& reader,
                                                          std::uint64_t uid,
                                                          const store::Execution& reported);

// Whether the reporter knows all values of the run. It does not if it has lost an attempt.
Result<bool> has_values(const store::Reader& reader, const store::ReportedRun& run);
// Whether it has those of a step whose success the state knows only from a journal.
Result<bool> brings_values(const store::Reader& reader, const store::ReportedRun& run);

// Also removes the runs of other jobs: the uid of a job that a recovery lost may have been reused.
Result<void> remove_known(const store::Reader& reader, Instant now,
                          store::ReportRunsCommand* report);

}  // namespace dkron::state
