// The run index: a summary of every finished run and of every time that did not run, by time.
//
// A log entry adds one row for each second that it concerns, so the cost of a run is a few bytes.
// The rows form three series, which are trimmed separately: a flood of successes displaces no
// failure, and a search finds long runs that overlap its range without reading the short ones.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "history.pb.h"
#include "lib/base/time.h"

namespace dkron::state {

enum RunSeries { kRoutineRuns, kProblemRuns, kLongRuns, kRunSeriesCount };

inline constexpr std::string_view kRunIndexKey = "y/index";
inline constexpr std::int64_t kSecondNs = 1'000'000'000;
inline constexpr std::int64_t kLastIndexTime = std::int64_t{1} << 62;

inline std::int64_t index_time(Instant time) {
  return std::clamp<std::int64_t>((time - Instant::from_unix(0)).count(), 0, kLastIndexTime - 1);
}
// Rows from this key on have only summaries up to `time`, which may be -1.
std::string run_index_key(int series, std::int64_t time);
std::int64_t run_index_time(std::string_view key);

bool is_routine(store::RunSummary::Outcome outcome);
RunSeries series_of(const store::RunSummary& summary);

store::RunSummary summarize_run(const std::string& job, const store::OpenGroup& run, Instant end);
// A finished run, as far as its executions show it.
store::RunSummary summarize_attempts(std::uint64_t uid, const std::string& job,
                                     const std::vector<store::Execution>& attempts);
store::RunSummary summarize_times(std::uint64_t uid, const std::string& job,
                                  const store::LedgerRow& row);
store::RunSummary summarize_waiting_times(std::uint64_t uid, const std::string& job,
                                          const store::LedgerRow& row, Instant now);
// False if the row's time is queued, or is listed as a run. One without a node is a failed run.
bool is_listed_without_run(const store::LedgerRow& row);

}  // namespace dkron::state
