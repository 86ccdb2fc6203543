// A job's runs as a whole, derived from its executions and its runs in progress.
//
// Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <vector>

#include "base/time.h"
#include "store/store.h"

namespace dkron::state {

struct RunRecord {
  enum class Status : std::uint8_t { Succeeded, Failed, InProgress };
  std::int64_t group = 0;
  std::int64_t root_group = 0;  // Of the run that it descends from; its own if there is none.
  Instant scheduled_at{};       // Zero for manual, dependent and repeated runs.
  bool has_node = false;        // False for the failure that is recorded when no node matches.
  Status status = Status::Succeeded;
};

// Ordered by group. Runs whose executions have been trimmed are missing.
Result<std::vector<RunRecord>> list_runs(const store::Reader& reader, std::uint64_t uid);

}  // namespace dkron::state
