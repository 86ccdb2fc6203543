// Tally: turns the events of all jobs, in order of time, into counts, peaks and ledgers.
//
// A peak is measured after all events of an instant, so a run that starts when another ends does
// not overlap with it. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "lib/base/error.h"
#include "tools/simulate/event.h"

namespace dkron::simulate {

class Tally {
 public:
  // `scenario` must outlive this.
  explicit Tally(const Scenario& scenario);

  // Fails at kConcurrentRunsLimit and kLedgerLimit.
  Result<void> add(const Event& event);
  // Call once, after the last event.
  Report finish();

 private:
  Result<void> add_row(JobNumber job, const LedgerRow& row);
  void measure_peaks();

  const Scenario& scenario_;
  Report report_;
  Instant now_;
  std::uint32_t all_running_ = 0;
  std::vector<std::uint32_t> running_;  // By job.
  std::vector<JobNumber> started_now_;
  std::size_t ledger_rows_ = 0;
};

}  // namespace dkron::simulate
