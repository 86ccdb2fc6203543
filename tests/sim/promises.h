// Promises: checks the committed log against what the manual promises where features meet.
//
//   - No scheduled, queued or backfill run starts during a pause, and no run on a drained node.
//   - A scheduled time starts at most once, also across a restore, and within the job's dates.
//     It is launched again only if its run was lost, and never has a process.
//   - A time is launched on no more nodes than `nodes` allows, and a job without tags has that
//   field.
//   - A time fails for lack of a node only after `wait_for_node`, or the window of `on_no_node`.
//   - With the policy `all`, times that waited run oldest first, and concurrency skips none.
//   - Only times before a resume or a restore are recorded as paused or restored.
//   - A backfill runs its times in order, each once.
//   - A job that reaches its failure limit is disabled.
//   - After the faults end, time limits and overdue successes are acted on, and nothing is stuck.
//
// The Witness owns it, and checks the order of outcomes and mutual exclusion itself.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/state/changes.h"
#include "history.h"
#include "sim_time.h"
#include "storage/store/store.h"

namespace dkron::sim {

class Promises {
 public:
  Promises(const SimTime& time, const store::Reader& reader) : time_(time), reader_(reader) {}

  // The reader already shows the state after the entry.
  void check_entry(const Entry& entry, const state::Changes& changes);
  // For a cluster that has been free of faults for a while. `now` is the leader's clock.
  void check_deadlines(Instant now) const;
  // For a cluster in which all runs have ended.
  void check_nothing_queued() const;
  // Describes a running backfill of a job that has a node.
  std::optional<std::string> find_unfinished_backfill() const;

  // Whether it is the run of a scheduled time that has waited neither in a queue nor for a slot.
  bool is_paced(std::int64_t group) const { return paced_groups_.contains(group); }
  std::uint64_t backfill_runs() const { return backfill_groups_.size(); }
  std::uint64_t catch_ups() const { return catch_ups_; }
  std::uint64_t pool_runs() const { return pool_runs_; }
  std::uint64_t restores() const { return restores_; }

  void on_process(std::uint64_t uid, std::int64_t group);
  void on_new_leader() { elected_at_ = time_.now(); }

  // For state::notify().
  void on_change(const state::AttemptOpened& attempt);
  void on_change(const state::AttemptFinished& attempt);
  void on_change(const state::JobChanged& change);
  void on_change(const state::SchedulerChanged& change);
  void on_change(const state::DrainChanged& change) { drained_ = change.nodes; }
  void on_change(const state::StateReplaced& change);

 private:
  struct JobHistory {
    Duration edited_at{0};
    Duration changed_at{0};
    std::int64_t deadline_ns = 0;  // For the next success.
    Duration deadline_set_at{0};
    std::uint32_t failures = 0;
    std::map<Instant, std::int64_t> started;  // The latest group of each time.
    Instant newest;                           // With an outcome.
    Instant queued;                           // The scheduled time that was queued last.
    Instant backlog_until;                    // When the latest catch-up began.
    Duration delay{0};                        // Of the latest launch.
  };

  void forget_future(Instant now);
  void check_finish_by(const model::Job& job, Instant now) const;
  void check_launch(const store::LaunchCommand& launch, const store::LaunchAnswer& answer);
  void check_catch_up(const model::Job& job, const store::LaunchCommand& launch,
                      const store::LaunchAnswer& answer);
  void check_slots(const state::Changes& changes) const;
  void check_miss(const store::MissCommand& miss) const;
  void check_backfill_run(const std::string& payload);
  void check_progress(const model::Job& job, Instant now) const;
  [[noreturn]] void broken(std::uint64_t uid, Instant time, const std::string& what) const;

  const SimTime& time_;
  const store::Reader& reader_;
  std::uint64_t index_ = 0;
  std::map<std::uint64_t, JobHistory> jobs_;
  bool is_paused_ = false;
  Duration elected_at_{0};
  Instant resumed_at_;
  Instant restored_at_;
  store::DrainedNodes drained_;
  std::set<std::pair<std::uint64_t, std::int64_t>> opened_;  // Job and group.
  std::set<std::pair<std::uint64_t, std::int64_t>> with_process_;
  std::set<std::pair<std::uint64_t, std::int64_t>> with_loss_;
  std::map<std::pair<std::uint64_t, std::int64_t>, Instant> abandoned_;  // With their times.
  std::set<std::int64_t> backfill_groups_;
  std::set<std::int64_t> paced_groups_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, Instant> backfilled_;  // By job and backfill.
  std::uint64_t catch_ups_ = 0;
  std::uint64_t pool_runs_ = 0;
  std::uint64_t restores_ = 0;
};

}  // namespace dkron::sim
