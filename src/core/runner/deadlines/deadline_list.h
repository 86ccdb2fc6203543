// Lists of deadlines across jobs, for the API and for recovery plans.
// Reads the disk: worker threads only, or a store that was opened offline.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "core/runner/deadlines/review.h"

namespace dkron::runner {

struct DeadlineQuery {
  ForecastOptions forecast;
  std::size_t limit = 100;  // Of jobs.
  bool only_in_danger = false;
  std::function<bool(std::uint64_t uid)> includes_job{};  // Null: all.
};

struct DeadlineList {
  std::vector<DeadlineView> deadlines{};  // By status, and then by time.
  std::size_t total = 0;                  // Before the limit.
};

// The most urgent deadline of each job.
Result<DeadlineList> list_deadlines(const store::Reader& reader, const DeadlineQuery& query);

}  // namespace dkron::runner
