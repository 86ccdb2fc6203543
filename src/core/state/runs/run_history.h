// A job's runs as a whole, derived from its executions and its runs in progress.
//
// Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "lib/base/time.h"
#include "storage/store/store.h"

namespace dkron::state {

struct RunRecord {
  enum class Status : std::uint8_t { Succeeded, Failed, InProgress };
  std::int64_t group = 0;
  std::int64_t root_group = 0;  // Of the run that it descends from; its own if there is none.
  Instant scheduled_at{};       // Zero for manual, dependent, repeated and backfill runs.
  bool has_node = false;        // False for the failure that is recorded when no node matches.
  Status status = Status::Succeeded;
  bool has_success = false;  // On at least one node.
  bool is_canceled = false;
  Duration length{0};  // From the launch to the end of the last attempt that was not lost.

  // "running", "success", "cancelled", "partially_failed" or "failed".
  std::string_view result() const;
};

// Ordered by group. Runs whose executions have been trimmed are missing.
Result<std::vector<RunRecord>> list_runs(const store::Reader& reader, std::uint64_t uid);

}  // namespace dkron::state
