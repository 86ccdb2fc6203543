// TimeLimits: proposes what becomes of runs that last longer than a limit of their job, wherever
// they run, also when their node is gone.
//
// It goes through the log (a run over its `max_run_time` is canceled like one that a person
// cancels), so a new leader, which measures anew, does nothing twice. The leader only, part of
// Runner. Main loop's thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "core/runner/engine/term.h"
#include "core/runner/services.h"

namespace dkron::runner {

class TimeLimits {
 public:
  static constexpr Duration kAgain = seconds(1);  // After a proposal that did not go through.

  // Of the job its uid; group and node.
  using Key = std::tuple<std::uint64_t, std::int64_t, std::string>;
  using MakeCommand = raft::Command (*)(const Key&, Duration length, Instant now);

  TimeLimits(const Services& services, Term& term, Duration model::Job::*length,
             MakeCommand make_command)
      : services_(services), term_(term), length_(length), make_command_(make_command) {}

  // Whether the run is already past its limit, in which case begin() proposes without delay.
  bool has_passed(const model::Job& job, Instant since) const;
  // Also behind an attempt that failed, while the next one waits.
  void begin(const model::Job& job, const Key& run, Instant since);
  void end(const state::AttemptFinished& attempt);
  void end(const Key& key);
  void clear();

 private:
  struct Limit {
    Duration due{0};  // By monotonic time.
    Duration length{0};
  };
  void set(const Key& key, Limit limit);
  void arm();
  void look();
  void propose(const Key& key, Duration length);

  const Services& services_;
  Term& term_;
  Duration model::Job::*const length_;
  const MakeCommand make_command_;
  std::map<Key, Limit> limits_;
  std::set<std::pair<Duration, Key>> by_time_;
  Term::Alarm alarm_{term_};
};

}  // namespace dkron::runner
