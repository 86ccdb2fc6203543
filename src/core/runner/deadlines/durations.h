// DurationHistory: the recent durations of jobs, read from their executions and then remembered.
//
// Reads the disk: one worker thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_map>

#include "core/runner/deadlines/forecast.h"

namespace dkron::runner {

class DurationHistory {
 public:
  static constexpr std::size_t kRuns = 10;
  static constexpr std::size_t kJobsLimit = 50'000;  // Beyond it, all are read again.

  Result<RecentDurations> read(const store::Reader& reader, const store::JobState& job);

 private:
  struct Entry {
    Instant last_success;
    std::int32_t success_count = 0;
    RecentDurations durations;
  };
  std::unordered_map<std::uint64_t, Entry> jobs_;
};

}  // namespace dkron::runner
