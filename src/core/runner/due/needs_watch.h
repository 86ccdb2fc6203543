// NeedsWatch: ends the waits of scheduled times for their job's `needs`; the leader only.
//
// It checks a job's waiting times when that job or a needed one changes, and when a max_wait ends.
// A time whose needs are unmet is not checked again just because the job got another time or run.
// The times are in the replicated state, so it keeps nothing that a new leader would miss.
// Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/runner/engine/term.h"
#include "core/runner/services.h"

namespace dkron::runner {

class NeedsWatch {
 public:
  // After a failure, and for a time that only another job's run still delays.
  static constexpr Duration kRetryInterval = seconds(1);
  // For what changes neither job, such as a step of the clock or a canceled backfill.
  static constexpr Duration kPollInterval = seconds(15);
  // Between two checks of a job, so that a needed job that changes often costs little.
  static constexpr Duration kPausePerTime = milliseconds(2);
  static constexpr int kUnpacedTimes = 10;
  // If max_wait has ended during an outage or a pause, a result may be about to arrive.
  static constexpr Duration kResultGrace = seconds(30);
  static constexpr std::size_t kChecksInFlight = 16;

  // No wait ends while `awaits_reports` is true: a node may still report the needed run.
  NeedsWatch(const Services& services, std::function<bool()> awaits_reports);

  void on_change(const state::NeedsAwaited& change);
  void on_change(const state::JobChanged& change);
  void on_change(const state::SchedulerChanged& change);

 private:
  struct Check;
  // The oldest waiting times, which all lacked a need in the last check.
  struct UnmetTimes {
    Instant last{};
    std::size_t count = 0;
  };
  struct Job {
    std::unique_ptr<Timer> timer;
    std::vector<std::string> needed{};
    Duration not_before{0};  // Steady time.
    bool is_checking = false;
    bool has_changed = false;  // Since the current check began.
    bool is_outdated = true;   // Since then, something has happened that can concern any time.
    bool is_held = false;
    UnmetTimes unmet{};      // They need no check before `recheck_at`.
    Duration recheck_at{0};  // Steady time.
  };

  static Result<Check> read(const store::Reader& reader, std::uint64_t uid, const TimeZone& zone,
                            Instant now, Duration awake, UnmetTimes known);
  void wake_for_all_times(std::uint64_t uid);
  void wake(std::uint64_t uid);
  void start_checks();
  void on_read(std::uint64_t uid, Result<Check> check);
  void end_check(std::uint64_t uid, Duration pause, bool is_waiting = true);
  void set_needed(std::uint64_t uid, std::vector<std::string> needed);

  const Services& services_;
  std::function<bool()> awaits_reports_;
  std::map<std::uint64_t, Job> jobs_;  // Those with waiting times, by uid.
  std::map<std::string, std::set<std::uint64_t>> waiting_for_;
  std::deque<std::uint64_t> ready_;
  std::size_t in_flight_ = 0;
  bool is_paused_ = false;
  Duration awake_since_ = services_.clock.steady();  // The election, or the last resume.
  Term term_{services_};
};

}  // namespace dkron::runner
