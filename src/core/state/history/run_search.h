// Lists runs across jobs. It merges the open runs, the run index and, for the time before that, the
// executions and ledgers of the jobs. Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "core/state/history/run_index.h"
#include "core/state/index/job_index.h"

namespace dkron::state {

struct RunPosition {
  std::int64_t time = kLastIndexTime;
  std::uint64_t uid = 0;
  auto operator<=>(const RunPosition&) const = default;
};

struct RunQuery {
  Instant now;
  RunPosition before{};
  std::int64_t launched_since = 0;
  std::int64_t ended_since = 0;
  std::size_t limit = 50;
  std::size_t budget = 200'000;                     // Summaries to examine in each series.
  std::set<store::RunSummary::Outcome> outcomes{};  // Empty: all.
  std::function<bool(const store::RunSummary&)> filter{};
  // The jobs to read for the time before the index. Nullopt: they are too many.
  std::function<std::optional<std::vector<JobRef>>()> jobs{};
  std::vector<store::RunSummary> due_times{};  // Further rows, which are not stored.
};

struct RunPage {
  std::vector<store::RunSummary> runs;  // Newest first.
  std::optional<RunPosition> next;
  std::int64_t complete_since = 0;
};

Result<RunPage> search_runs(const store::Reader& reader, const RunQuery& query);

}  // namespace dkron::state
