// Reads the rows of backfills. Reads the disk: worker threads and the raft thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backfill.pb.h"
#include "core/state/runs/run_history.h"
#include "lib/base/time.h"
#include "storage/store/store.h"

namespace dkron::state {

// These limits are part of the replicated semantics.
inline constexpr std::uint32_t kBackfillTimesLimit = 10'000;
inline constexpr std::uint32_t kBackfillParallelLimit = 100;
// The backfilled times that a job's ledger keeps.
inline constexpr std::uint32_t kBackfilledRowsLimit = 2 * kBackfillTimesLimit;

// Runs that have been launched and have not finished.
std::uint32_t running_of(const store::Backfill& backfill);
// Whether times remain to be launched.
bool has_pending(const store::Backfill& backfill);
// For its time, in this and all earlier backfills. A canceled run does not count.
Work work_of(const store::BackfilledRun& run);

store::BackfillTimes encode_times(const std::vector<Instant>& times);
std::vector<Instant> decode_times(const store::BackfillTimes& encoded);

Result<std::optional<store::Backfill>> find_backfill(const store::Reader& reader,
                                                     std::uint64_t uid);
// Those of all jobs that have the status RUNNING.
Result<std::vector<store::Backfill>> list_running_backfills(const store::Reader& reader);
// Of the job's running backfill, oldest first.
Result<std::vector<Instant>> read_backfill_times(const store::Reader& reader, std::uint64_t uid);
// By scheduled time.
using BackfilledRuns = std::map<Instant, store::BackfilledRun>;
Result<BackfilledRuns> list_backfilled_runs(const store::Reader& reader, std::uint64_t uid);

// Whether the job's backfill has yet to launch the time.
Result<bool> is_pending_in_backfill(const store::Reader& reader, std::uint64_t uid, Instant time);

// Of the row store::PipelineTime.
std::string pipeline_time_key(std::uint64_t uid, Instant time);
// The times for which a resumed pipeline run has started the job, or has it marked as done.
Result<std::set<Instant>> list_claimed_times(const store::Reader& reader, std::uint64_t uid);

}  // namespace dkron::state
