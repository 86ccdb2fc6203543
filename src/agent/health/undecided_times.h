// UndecidedTimes: the finding about scheduled times that may have run (state/reports/undecided.h).
//
// Every server counts them in its own replica. The leader also settles the jobs that have none
// left, so that a count normally reads nothing. Main loop's thread.
#pragma once

#include <memory>

#include "coordination/cluster/health/finding.h"
#include "roles/leader/leader.h"

namespace dkron::state {
struct UndecidedCensus;
}

namespace dkron::agent {

class UndecidedTimes {
 public:
  static constexpr Duration kInterval = seconds(2);

  UndecidedTimes(leader::Leader& leader, Workers& workers);

  const cluster::Findings& findings() const { return findings_; }

 private:
  void count_after(Duration delay);
  void on_census(const state::UndecidedCensus& census);

  leader::Leader& leader_;
  Workers& workers_;
  cluster::Findings findings_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::agent
