// What a run, a pipeline run or a ledger row has left undone, as an entry that is not stored yet.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/state/owed/owed_rows.h"
#include "core/state/pipelines/pipeline.h"

namespace dkron::state {

OwedEntry undone_times(const store::LedgerRow& row);
// The time of the entry that a pipeline run without a scheduled time would get.
std::int64_t manual_entry_time(const store::PipelineRun& run);
// A finished run for a scheduled time or for manual work, which has not succeeded and has no
// pipeline run.
Result<OwedEntry> undone_run(const store::Reader& reader, const store::OpenGroup& run);
// Nullopt if every step has succeeded, was not needed, or was turned off by a user. The step at
// which the time is already owed stays undone while it is disabled.
Result<std::optional<OwedEntry>> undone_pipeline(const Pipeline& pipeline,
                                                 const std::string& owed_step = "");
// If the root has since succeeded for the time without its steps, it gets the values of that run.
Result<void> take_values_of_root_success(const store::Reader& reader, const store::PipelineRun& run,
                                         store::PipelineStep* root);
// A finished run of the job, with its scheduled time. Nullopt if it has no executions, or is a
// step.
Result<std::optional<store::OpenGroup>> find_plain_run(const store::Reader& reader,
                                                       std::uint64_t uid, std::int64_t group);
// Whether the cluster has gone back to an earlier state since that time.
Result<bool> has_lost_history_since(const store::Reader& reader, Instant time);
// What the job needs attention for, with the like failures since its last success, oldest first.
Result<std::vector<OwedEntry>> undone_by_attention(const store::Reader& reader,
                                                   const store::JobState& job);

}  // namespace dkron::state
