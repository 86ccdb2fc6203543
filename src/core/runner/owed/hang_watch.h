// HangWatch: acts when a run that is in the way of others comes to hang.
//
// It makes the times owed that a `latest` job has skipped for that run. The launch rule owes them
// only if the run hangs already, so a job that is rarely due would show nothing until its next
// time. It also has the findings of state::review_runs() stored. It exists for one leadership, and
// finds what earlier ones have left through the runs in progress. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/runner/engine/term.h"
#include "core/runner/services.h"

namespace dkron::runner {

class HangWatch {
 public:
  // A job that skips or overlaps more often is still read only that often.
  static constexpr Duration kCheckDelay = seconds(10);
  static constexpr std::size_t kJobsPerRound = 256;

  explicit HangWatch(const Services& services);

  void on_change(const state::InstantsSkipped& change);
  void on_change(const state::JobChanged& change) { follow(change.summary); }

 private:
  struct Verdicts;

  void follow(const state::JobSummary& job);
  void find_jobs_soon();
  // An earlier check of the job stays.
  void check_within(std::uint64_t uid, Duration delay);
  void schedule_round();
  void begin_round();
  void act_on(const Verdicts& verdicts);
  void end_round(const std::vector<std::uint64_t>& unjudged);

  const Services& services_;
  // Both have the same checks, with steady times.
  std::map<std::uint64_t, Duration> due_of_;
  std::set<std::pair<Duration, std::uint64_t>> checks_;
  bool is_in_round_ = false;
  Term term_{services_};
  Term::Alarm search_alarm_{term_};
};

}  // namespace dkron::runner
