// JobInstruments: what the shell runs of each job take on this node (spec metrics 6).
//
// Processes are measured only when somebody reads the metrics. Runs of one job at the same time are
// added up. At most kJobLimit jobs: the one whose run ended longest ago is forgotten, since an
// agent does not hear of deleted jobs. Thread-safe: the main loop tells, whoever reads the metrics
// measures.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "domain/model/execution.h"
#include "lib/telemetry/metrics.h"
#include "roles/node/node_runs.h"

namespace dkron::agent {

class JobInstruments {
 public:
  static constexpr std::size_t kJobLimit = 10'000;
  // Reading more often shows the same.
  static constexpr Duration kMeasureEvery = seconds(1);

  explicit JobInstruments(telemetry::Metrics& metrics);

  void on_over(const model::Execution& execution);
  void forget(const std::string& job_name);
  // What runs now, before the metrics are read.
  void show(std::vector<node::RunProcess> running);

 private:
  struct Ended {
    std::map<std::int32_t, std::uint64_t> by_exit_code;
    std::int32_t last_exit_code = 0;
    std::uint64_t number = 0;  // Grows with each end, of any job.
  };
  struct Use {
    double cpu_seconds = 0;
    double bytes = 0;
    double seconds = 0;  // Of the run that lasts longest.
  };
  std::vector<telemetry::Series> read();
  void measure();

  std::mutex mutex_;
  std::map<std::string, Ended> ended_;
  std::uint64_t ends_ = 0;
  std::vector<node::RunProcess> running_;
  std::map<std::string, Use> uses_;
  Duration measured_at_{0};  // Steady time.
};

}  // namespace dkron::agent
