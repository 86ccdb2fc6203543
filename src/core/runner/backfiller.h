// Backfiller: proposes the runs of all backfills that have pending times; the leader only.
//
// It keeps no progress of its own. Each step reads the backfill from the store, and the apply rule
// refuses a step that is out of date. It exists for one leadership. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "core/runner/engine/term.h"
#include "core/runner/engine/watch_pace.h"
#include "core/runner/services.h"

namespace dkron::runner {

class Backfiller {
 public:
  // For obstacles whose end is not a change of the job, such as a pause or a missing node.
  static constexpr Duration kPollInterval = milliseconds(250);
  static constexpr Duration kVirtualPollInterval = minutes(1);
  // Backfills leave the rest of the admission capacity to regular runs.
  static constexpr std::size_t kWaitingRunsLimit = 128;

  Backfiller(const Services& services, GroupIds& groups, WatchPace pace);

  void on_change(const state::BackfillChanged& change);
  void on_change(const state::JobChanged& change) { step(change.summary.uid); }
  void on_change(const state::JobDeleted& change) { active_.erase(change.uid); }

 private:
  struct Next;
  struct Progress {
    bool is_stepping = false;
    bool has_changed = false;  // Since the current step began.
  };

  static Result<Next> read_next(const store::Reader& reader, std::uint64_t uid,
                                const TimeZone& zone, Instant now);
  void find_backfills();
  void poll();
  void step(std::uint64_t uid);
  void propose(std::uint64_t uid, const Result<Next>& next);
  void end_step(std::uint64_t uid);

  const Services& services_;
  GroupIds& groups_;
  const Duration poll_interval_;
  std::map<std::uint64_t, Progress> active_;  // By the job's uid.
  std::size_t proposed_runs_ = 0;             // Nodes::waiting() does not count them yet.
  Term term_{services_};
  Term::Alarm poll_alarm_{term_};
};

}  // namespace dkron::runner
