// ClockCheck: reschedules the jobs that an earlier leader scheduled while its clock was far ahead.
//
// A leader that sees its own clock step back does the same in the Launcher. A new leader has seen
// no step, so it looks for the traces of one: an outcome or an edit that was recorded in the
// future. It picks the kSampleJobs most recently scheduled jobs from the index and reads only
// those, on a worker. All jobs are read only if one of them has such a trace. Main loop's thread.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>

#include "core/runner/engine/term.h"
#include "core/runner/job_walk.h"
#include "core/runner/services.h"

namespace dkron::runner {

class ClockCheck {
 public:
  static constexpr std::size_t kSampleJobs = 256;
  static constexpr Duration kRecheck = seconds(1);

  // The traces look the same to a leader whose own clock is behind, and its correction would run
  // past times again. So nothing is changed while `may_be_behind` returns true.
  ClockCheck(Services services, std::function<bool()> may_be_behind);

  void start();
  void stop();

  struct Fault {
    Instant recorded_at;  // The latest time that the other clock is known to have shown.
    bool is_being_corrected = false;
  };
  // Nullopt unless jobs are known to be scheduled for a wrong time.
  std::optional<Fault> fault() const;

 private:
  void sample();
  void on_sample(const Result<Instant>& recorded_at);
  void correct();

  Services services_;
  const std::function<bool()> may_be_behind_;
  JobWalk walk_;
  Term term_{services_};
  Instant recorded_at_;     // Zero unless the correction has yet to begin.
  Instant corrected_from_;  // What it was when the correction began.
};

}  // namespace dkron::runner
