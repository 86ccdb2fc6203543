// LedgerCleaner: drops ledger rows that are too old, also of jobs that get no new ones; the leader
// only.
//
// A job's ledger is trimmed as rows are added (state/apply_ledger.cpp); one that rests would keep
// its rows for ever. So once a day all jobs are looked at, and those with rows beyond the age limit
// are trimmed through the log. It exists for one leadership. Main loop's thread.
#pragma once

#include "core/runner/engine/term.h"
#include "core/runner/job_walk.h"

namespace dkron::runner {

class LedgerCleaner {
 public:
  // After taking office, so that it does not compete with what is due then; and between two walks.
  static constexpr Duration kFirstPause = minutes(5);
  static constexpr Duration kPause = hours(24);
  // The scan is not urgent, and without pauses it takes a whole core away from runs. A million
  // jobs take about 40 minutes.
  static constexpr Duration kPagePause = seconds(5);

  explicit LedgerCleaner(const Services& services);

 private:
  void clean();

  JobWalk walk_;
  Term term_;
};

}  // namespace dkron::runner
