// Triggers: launches dependent jobs, resumed steps and queued runs whose turn has come. It also
// advances pipeline runs that are behind.
//
// It asks may_start() before it proposes a run, and defers a trigger that has to wait until the
// matching change arrives. The triggers are rows of the state, so a new leader finds them again.
// Part of Runner, and only for one period of leadership. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/runner/due/key_planner.h"
#include "core/runner/due/step_lines.h"
#include "core/runner/engine/term.h"
#include "core/runner/services.h"
#include "core/state/start/policy.h"

namespace dkron::runner {

class Triggers {
 public:
  // For an obstacle whose end no change announces, such as a missing node.
  static constexpr Duration kPollInterval = seconds(1);
  // Runs of one dependent job that wait for a node. Further ones fail at once.
  static constexpr std::size_t kNodeWaitsLimit = 100;
  // The total weight of the commands that are proposed at a time, and so can share one entry.
  static constexpr std::size_t kProposedWeightLimit = 256;

  // `awaits_reports`: whether a node may still report that it has run a trigger. `keys` can be
  // null.
  Triggers(const Services& services, GroupIds& groups, KeyPlanner* keys,
           std::function<bool()> awaits_reports);

  // Calls `done` when each of their jobs has been launched, skipped or deferred, unless this object
  // is destroyed first.
  void start(const std::vector<store::FollowUp>& follow_ups, Task done);

  void on_change(const state::SchedulerChanged& change);
  void on_change(const state::JobChanged& change);
  void on_change(const state::PipelineChanged& change);

 private:
  // A follow-up with one child, or with none if its pipeline run is to be advanced.
  struct Pending {
    store::FollowUp follow_up;
    // Known once it has been read.
    std::optional<model::Job> job{};  // Nullopt if it was deleted.
    state::RunKind kind = state::RunKind::Dependent;
    Instant due_at{};
    std::uint64_t root_uid = 0;
    state::Verdict verdict{};
    needs::Needs needs{};
    std::size_t weight = 1;  // What its command costs to apply, relative to a plain one.
    std::optional<StepLines::Id> line{};  // That it was taken from.
    bool is_behind_earlier_run = false;
    bool is_read = false;
    bool is_gone = false;  // Its row no longer lists it, for example after a cancellation.
    Task on_outcome{};     // Null unless its key's next round waits for it.
  };
  struct Deferred {
    store::FollowUp follow_up;
    bool awaits_resume = false;  // Nothing else can start it, so it is not polled.
    std::string lock{};          // What it shares with the rivals that it waits for, if any.
  };
  struct Round;

  static Result<void> read(const store::Reader& reader, Instant now, Pending* trigger);
  void start_round(std::vector<Pending> triggers, Task done);
  void launch(const std::shared_ptr<Round>& round, const Pending& trigger);
  void forget(const Pending& trigger);
  bool lacks_node(const Pending& trigger) const;
  bool expects_nodes(const Pending& trigger) const;
  bool waits_for_node(const Pending& trigger);
  void propose_turn(const std::shared_ptr<Round>& round, const Pending& trigger);
  void propose(const std::shared_ptr<Round>& round, const Pending& trigger);
  void propose_ready();
  raft::Command command_for(const Pending& trigger);
  void defer(Deferred trigger);
  void wake(const std::function<bool(const Deferred&)>& matches);
  void poll_later();
  void wake_lines(const std::vector<StepLines::Id>& ids);
  void wake_rivals(const std::string& lock);

  const Services& services_;
  GroupIds& groups_;
  KeyPlanner* const keys_;
  const std::function<bool()> awaits_reports_;
  std::list<Deferred> deferred_;                                  // Oldest first.
  std::map<std::string, std::size_t> locks_;                      // How many of them wait for each.
  std::deque<std::pair<std::shared_ptr<Round>, Pending>> ready_;  // Not yet proposed.
  StepLines lines_;
  std::size_t proposed_weight_ = 0;
  bool is_proposing_ = false;
  std::uint64_t scheduler_changes_ = 0;
  std::uint64_t scheduler_revision_ = 0;
  const Instant elected_at_;
  const Duration leading_since_;  // Steady time.
  Duration awake_since_;          // Steady time of the takeover, or of the latest pause or resume.
  bool is_polling_ = false;
  // Since when a trigger has had no node, by steady time. The keys are the uid of its job, and the
  // uid and group of its follow-up.
  using NodeWaits = std::map<std::pair<std::uint64_t, std::int64_t>, Duration>;
  std::map<std::uint64_t, NodeWaits> without_node_since_;
  std::map<std::uint64_t, Duration>
      failed_turns_;  // By uid: when a turn last ended without a node.
  Term term_{services_};
};

}  // namespace dkron::runner
