// The run for which a job has skipped a time, and when it counts as hung.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/state/owed/owed_rows.h"

namespace dkron::state {

struct BlockingRun {
  std::string job;
  std::uint64_t uid = 0;
  std::int64_t id = 0;
  bool is_pipeline = false;
  Instant started_at{};  // Set if its length counts from later than its launch.
};
// The run because of which the entry's time was skipped, if it is still in progress. If the job is
// at its max_active_runs as well, the one of the two runs that would hang first.
Result<std::optional<BlockingRun>> find_blocking_run(const store::Reader& reader,
                                                     const store::JobState& job,
                                                     const OwedEntry& entry);
// Whether it has lasted both a minute and three times as long as the last success.
Result<bool> is_hung(const store::Reader& reader, const BlockingRun& run, Instant now);
// The run is hung at `now` if this is earlier. Otherwise, ask again then.
Result<Instant> find_hang_time(const store::Reader& reader, const BlockingRun& run, Instant now);

// The latest times of a `latest` job, if they were skipped for a run that is still in progress, and
// are not owed yet.
struct PendingSkip {
  OwedEntry entry;
  Instant hangs_after;  // The run is hung at `now` if this is earlier. Otherwise, ask again then.
};
Result<std::optional<PendingSkip>> find_pending_skip(const store::Reader& reader,
                                                     const FoundJob& job, Instant now);

}  // namespace dkron::state
