// A job's runs as a whole, derived from its executions and its runs in progress.
//
// Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "history.pb.h"
#include "lib/base/time.h"
#include "storage/store/store.h"

namespace dkron::state {

// Whether work has started. Of several runs or attempts for one time, the highest value counts.
enum class Work : std::uint8_t { NotStarted, Unknown, Started };

Work work_of(const store::NoStart& mark);
// For the row's times. It does not know of backfills and replays.
Work work_of(const store::LedgerRow& row);

struct RunRecord {
  std::int64_t group = 0;
  std::int64_t root_group = 0;   // Of the run that it descends from; its own if there is none.
  Instant scheduled_at{};        // Zero for manual, dependent, repeated and backfill runs.
  Instant repeated_time{};       // The scheduled time of the run that it repeats, if any.
  bool has_node = false;         // False for the failure that is recorded when no node matches.
  Work work = Work::NotStarted;  // A run in progress counts as started.
  store::RunSummary::Outcome outcome = store::RunSummary::RUNNING;
  Duration length{0};        // From the launch to the end of the last attempt that was not lost.
  Duration running_time{0};  // The part of `length` in which such an attempt was running.
  std::uint32_t http_error = 0;  // See store::Target.

  bool is_in_progress() const;
  // See result_name().
  std::string_view result() const;
};

// Ordered by group, from `first_group` on. Runs whose executions have been trimmed are missing.
Result<std::vector<RunRecord>> list_runs(const store::Reader& reader, std::uint64_t uid,
                                         std::int64_t first_group = 0);

}  // namespace dkron::state
