// ReadAhead: reads and parses the jobs that are about to be due.
//
// It decides nothing. The launcher plans each run at its scheduled time, from the state of that
// moment, so an edit, a hold or a pause until then still wins. Main loop's thread.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "core/runner/engine/term.h"
#include "core/runner/planned_jobs.h"
#include "core/runner/services.h"
#include "core/scheduler/scheduler.h"

namespace dkron::runner {

class ReadAhead {
 public:
  static constexpr Duration kLead = milliseconds(200);
  static constexpr std::size_t kPageJobs = 256;

  // Adds what it reads to `cache`. Both that and `term` must outlive it.
  ReadAhead(Services services, Term& term, PlannedJobs& cache);

  // Replaces the jobs that it has not reached yet.
  void prepare(const std::vector<scheduler::Due>& jobs);
  // The job was edited or deleted, so a read in progress may have an old definition.
  void forget(std::uint64_t uid) { reading_.erase(uid); }
  void clear();  // To be called when the term has ended.

 private:
  void prepare_page();
  void on_read(std::vector<Planned> jobs);
  bool is_upcoming(const state::JobSummary& job) const;

  Services services_;
  Term& term_;
  PlannedJobs& cache_;
  std::deque<scheduler::Due> queue_;
  bool is_reading_ = false;  // One page at a time.
  boost::unordered_flat_set<std::uint64_t> reading_;
  Term::Alarm alarm_{term_};
};

}  // namespace dkron::runner
