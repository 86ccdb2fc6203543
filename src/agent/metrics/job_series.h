// JobSeries: a server's metrics that have a series for each job.
//
// One-off jobs share a limit. Their counts of executions get the places first, then their latest
// results, and then their counts of saves. A count without a place is added to the job kOtherJobs.
// The main loop feeds it, and any thread may read the metrics.
#pragma once

#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "agent/metrics/last_runs.h"
#include "core/state/changes.h"
#include "core/state/index/job_index.h"
#include "domain/config/config.h"
#include "lib/telemetry/readings.h"

namespace dkron::agent {

class JobSeries {
 public:
  static constexpr const char* kOtherJobs = "(other)";  // No job can have this name.
  enum class Count : std::uint8_t { Succeeded, Failed, Added, Removed };

  JobSeries(config::JobMetrics limits, const state::JobIndex& index, const store::Reader& reader)
      : limits_(limits), index_(index), last_runs_(limits, index, reader) {}

  void add(Count count, const state::JobSummary& job);
  // The job need not exist any more.
  void add_execution(std::uint64_t uid, const std::string& job, bool is_success);
  void forget(const state::JobDeleted& job);
  LastRuns& last_runs() { return last_runs_; }

  std::vector<telemetry::Series> read_counts();
  // Reads the disk.
  std::vector<telemetry::Series> read_last_runs();

 private:
  struct Family {
    struct Value {
      double count = 0;
      bool is_one_off = false;
    };
    boost::unordered_flat_map<std::string, Value> jobs;
    std::size_t one_offs = 0;
    double others = 0;
  };

  Family& family(Count count) { return families_.at(static_cast<std::size_t>(count)); }
  std::size_t execution_series();
  std::size_t save_series();
  bool has_place(Count count, bool is_one_off);
  bool increase(Count count, const std::string& job);
  void insert(Count count, const std::string& job, bool is_one_off);
  void fold_saves();

  const config::JobMetrics limits_;
  const state::JobIndex& index_;
  LastRuns last_runs_;
  std::mutex mutex_;  // Guards the families.
  std::array<Family, 4> families_;
};

}  // namespace dkron::agent
