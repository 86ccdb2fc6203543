// LastRuns: the last success, duration and exit code of each job that has run, on any node.
//
// Every server follows the results in the log. What a job did before the server started is read
// from the store when the metrics are. The main loop feeds it, and any one thread may read it.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/state/changes.h"
#include "core/state/index/job_index.h"
#include "domain/config/config.h"
#include "lib/telemetry/readings.h"
#include "storage/store/store.h"

namespace dkron::agent {

class LastRuns {
 public:
  static constexpr std::size_t kSeriesPerJob = 3;
  // For one read of the metrics. The other jobs have only their last success until a later one.
  static constexpr std::size_t kStoreReadsLimit = 10'000;

  LastRuns(config::JobMetrics limits, const state::JobIndex& index, const store::Reader& reader)
      : limits_(limits), index_(index), reader_(reader) {}

  // Starts again with the jobs of the index.
  void load();
  // For a job that was loaded or has changed.
  void note_job(const state::JobSummary& job);
  void note_result(const state::AttemptFinished& result);
  void forget(std::uint64_t uid);

  std::size_t most_one_off_series();
  // Of one-off jobs, it has those that ran last, with at most that many series. Reads the disk.
  std::vector<telemetry::Series> read(std::size_t one_off_series);

 private:
  struct Run {
    Instant finished_at{};
    bool is_one_off = false;
    bool is_known = false;  // False: the rest must be read from the store.
    std::optional<Duration> length{};
    std::optional<std::int32_t> exit_code{};
  };
  using Runs = std::vector<std::pair<std::uint64_t, Run>>;

  static void describe(const model::Execution& execution, Run* run);
  void put(std::uint64_t uid, const Run& run);
  void erase(std::uint64_t uid);
  void refill();
  Runs select(std::size_t one_off_jobs);
  Result<void> read_stored(std::uint64_t uid, Run* run);

  const config::JobMetrics limits_;
  const state::JobIndex& index_;
  const store::Reader& reader_;
  std::mutex mutex_;  // Guards the members below. The index is never asked under it.
  boost::unordered_flat_map<std::uint64_t, Run> runs_;
  std::set<std::pair<Instant, std::uint64_t>> one_offs_;
  bool has_displaced_ = false;  // Whether the index may have one-off jobs that did not fit.
};

}  // namespace dkron::agent
