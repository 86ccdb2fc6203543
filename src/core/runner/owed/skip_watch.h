// SkipWatch: makes skipped times owed when the run that they were skipped for comes to hang.
//
// The launch rule owes such a time of a `latest` job only if the run hangs already. A job that is
// rarely due would otherwise show nothing until its next time. It exists for one leadership, and
// finds the skips of earlier ones through the runs in progress. Main loop's thread.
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

class SkipWatch {
 public:
  // A job that skips more often is still read only that often.
  static constexpr Duration kCheckDelay = seconds(10);
  static constexpr std::size_t kJobsPerRound = 256;

  explicit SkipWatch(const Services& services);

  void on_change(const state::InstantsSkipped& change);

 private:
  struct Verdicts;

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
