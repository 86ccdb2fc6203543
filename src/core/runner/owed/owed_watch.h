// OwedWatch: the leader's part of the list of owed work. It launches the times that users have
// asked to finish, lists the times of ranges, and derives entries from the records of earlier
// versions.
//
// It keeps no progress of its own: each round reads the store, and the apply rules refuse what is
// out of date. It exists for one leadership. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/runner/engine/term.h"
#include "core/runner/engine/watch_pace.h"
#include "core/runner/services.h"

namespace dkron::runner {

struct OwedStep;

class OwedWatch {
 public:
  static constexpr std::size_t kJobsPerRound = 64;
  // For a node that has returned to report the real result of a lost attempt.
  static constexpr Duration kReportTime = seconds(10);

  OwedWatch(const Services& services, GroupIds& groups, WatchPace pace);

  void on_change(const state::JobChanged& change);
  void on_change(const state::JobDeleted& change);
  void on_job_loaded(const state::JobSummary& job);

 private:
  static bool has_work(const state::JobFlags& job) {
    return job.is_finishing_owed || job.has_unlisted_owed;
  }
  void find_jobs();
  void wake(std::uint64_t uid);
  void poll();
  void begin_round();
  bool awaits_late_result(const OwedStep& step);
  void propose(const std::vector<OwedStep>& steps);
  void end_round();

  const Services& services_;
  GroupIds& groups_;
  // For obstacles whose end is not a change of the job, such as a pause or a missing node.
  const Duration poll_interval_;
  std::set<std::uint64_t> watched_;
  std::set<std::uint64_t> changed_;    // Since they were last read.
  std::set<std::uint64_t> unadopted_;  // They may lack entries for their older records.
  std::set<std::uint64_t> uncertain_;  // They owe times that may have run.
  std::set<std::uint64_t> unsettled_;  // They may no longer need their UncertainTimes.
  std::uint64_t last_read_ = 0;        // The jobs take turns.
  // By job: the steady time at which the node of its lost attempt was last seen to be away.
  std::map<std::uint64_t, Duration> absent_at_;
  const Duration began_at_ = services_.clock.steady();
  bool is_in_round_ = false;
  Term term_{services_};
  Term::Alarm poll_alarm_{term_};
};

}  // namespace dkron::runner
