// DefaultsAdopter: gives the current defaults to the jobs that have their former ones, once the
// cluster version allows it (model/jobs/job_defaults.h). Such jobs come from an earlier release,
// or from a snapshot of one. It exists for one leadership. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/runner/engine/term.h"
#include "core/runner/services.h"

namespace dkron::runner {

class DefaultsAdopter {
 public:
  static constexpr std::size_t kJobsPerEntry = 256;
  static constexpr Duration kRetryPause = seconds(1);

  explicit DefaultsAdopter(const Services& services);

  void on_job_loaded(const state::JobSummary& job);
  void on_change(const state::JobChanged& change) {
    if (change.definition_changed) on_job_loaded(change.summary);
  }
  void on_change(const state::ClusterVersionRaised&) { find_jobs(); }

 private:
  void find_jobs();
  void adopt_next();
  void retry_later(const std::vector<std::uint64_t>& uids);

  const Services& services_;
  std::vector<std::uint64_t> pending_;
  bool is_allowed_ = true;  // False once a read has shown that the version is too low.
  bool is_busy_ = false;    // With a timer, a read or a proposal.
  Term term_{services_};
};

}  // namespace dkron::runner
