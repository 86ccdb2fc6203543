// ReadAhead: reads and parses the jobs that are about to be due, and lets their nodes connect.
//
// It decides nothing. The launcher plans each run at its scheduled time, from the state of that
// moment, so an edit, a hold or a pause until then still wins. Main loop's thread.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "core/runner/planned_jobs.h"
#include "core/runner/services.h"
#include "core/scheduler/scheduler.h"

namespace dkron::runner {

class ReadAhead {
 public:
  static constexpr Duration kLead = milliseconds(200);
  static constexpr std::size_t kPageJobs = 256;

  // Adds what it reads to `cache`, which must outlive it.
  ReadAhead(Services services, PlannedJobs& cache);

  // Replaces the jobs that it has not reached yet.
  void prepare(const std::vector<scheduler::Due>& jobs);
  // The job was edited or deleted, so a read in progress may have an old definition.
  void forget(std::uint64_t uid) { reading_.erase(uid); }
  void stop();

 private:
  void prepare_page();
  void on_read(std::vector<Planned> jobs);
  bool is_upcoming(const state::JobSummary& job) const;

  Services services_;
  PlannedJobs& cache_;
  std::deque<scheduler::Due> queue_;
  bool is_reading_ = false;  // One page at a time, also across stop().
  boost::unordered_flat_set<std::uint64_t> reading_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::runner
