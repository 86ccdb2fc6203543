// Launcher: turns due instants into committed launches; the leader only.
//
// The Timetable says which jobs are due, and they wait in the DueQueue. In its turn, a job is read,
// planned (scheduler/plan.h) and proposed together with others, or held back until its nodes have
// room (admission.h). Jobs with a concurrency key go through the KeyPlanner. Nothing is dispatched
// here: a committed launch comes back as an AttemptOpened Change. Main loop's thread.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/runner/admission.h"
#include "core/runner/catch_up.h"
#include "core/runner/due/backlog_watch.h"
#include "core/runner/due/due_plan.h"
#include "core/runner/due/due_queue.h"
#include "core/runner/due/key_planner.h"
#include "core/runner/due/overload_watch.h"
#include "core/runner/due/read_ahead.h"
#include "core/runner/due/timetable.h"
#include "core/runner/due/uncommitted_jobs.h"
#include "core/runner/engine/term.h"
#include "core/runner/job_walk.h"
#include "core/runner/planned_jobs.h"
#include "core/runner/replay_pace.h"
#include "core/runner/services.h"
#include "core/scheduler/plan.h"
#include "core/scheduler/scheduler.h"

namespace dkron::runner {

// Instants up to here may have run though the state does not tell: it was that of a snapshot, or
// of a server that had not heard of all.
struct Decided {
  Instant until;                            // Of every job.
  std::map<std::uint64_t, Instant> jobs{};  // Of single ones, by uid.
};

struct LaunchOptions {
  std::uint32_t catch_up_rate = 0;  // Late runs per second after an outage or a pause; 0: no limit.
  std::size_t jobs_per_lane = 1'024;  // That are being read, held back or proposed.
  Duration recheck = scheduler::Scheduler::kRecheck;
  bool reads_ahead = true;  // It gains nothing on a virtual clock.
};

class Launcher {
 public:
  // Between two looks for room while jobs are held back. With each place that becomes free, every
  // launch would be a proposal of its own.
  static constexpr Duration kRoomPause = milliseconds(20);
  // Jobs are edited, and nodes come and go: so often all that are held back choose their nodes
  // anew; the more seldom the more they are, and the longer it took.
  static constexpr Duration kReviewPause = seconds(1);
  static constexpr Duration kReviewPauseOfJob = std::chrono::microseconds(500);
  static constexpr int kReviewPauseOfCost = 20;
  // Of one proposal, which raft applies without a heartbeat in between.
  static constexpr std::size_t kBatchJobs = 256;
  // That are being read or proposed, so that a burst leaves room in the workers' and Raft's queues.
  static constexpr std::size_t kJobsInFlight = 2'048;
  static constexpr Duration kRetryPause = milliseconds(100);

  Launcher(Services services, GroupIds& groups, const LaunchOptions& options = {});

  // Takes office: every job of the index is scheduled. Instants that are decided are recorded as
  // restored and not launched. Gives how many jobs were due while nobody led.
  std::size_t start(const Decided& decided = {});
  void stop();
  // For nodes that report their runs only after start(): missed times are not launched for this
  // long, and those that a node has already run never are.
  void await_reports(Duration timeout);
  void add_decided(const std::map<std::uint64_t, Instant>& jobs);

  void on_change(const state::JobChanged& change);
  void on_change(const state::JobDeleted& change);
  // Due jobs wait while the scheduler is paused. A state older than the known one is ignored.
  void on_change(const state::SchedulerChanged& change);
  void on_change(const state::LaunchesReported& change);

  // The due jobs that wait for capacity.
  struct Delay {
    std::size_t jobs = 0;
    Duration length{0};          // For which there have been some.
    std::size_t paced_jobs = 0;  // Those that wait for the catch-up rate.
    std::string full_node{};     // The one that holds back the most, if any does.
  };
  Delay delay() const;
  std::size_t held_back() const { return delay().jobs; }
  std::optional<Overload> overload() const { return overload_.find(); }
  // The next due instant; now when what is due is being launched; nullopt when nothing will be due.
  std::optional<Instant> next_due();
  KeyPlanner& keys() { return keys_; }

 private:
  using Loaded = std::vector<Planned>;
  using Pending = LaunchBatch::Entry;

  KeyPlanner::Callbacks make_key_callbacks();
  DueQueue::LaneId lane_of(const state::JobSummary& job) const;
  void on_soon(const std::vector<scheduler::Due>& jobs);
  void on_due(const std::vector<std::uint64_t>& uids);
  void give_turns();
  void expect_turns(Duration pause);
  void watch_backlog();
  bool is_worth_caching(const state::JobSummary& job, const Planned& planned) const;
  void put_off(std::uint64_t uid, Instant until);
  void launch(const std::vector<std::uint64_t>& uids);
  void hold_back(std::uint64_t uid, const std::string& node, std::size_t targets);
  void look_for_room();
  void arm(std::uint64_t uid);
  DuePlan plan(const state::JobSummary& summary, const Planned& planned, Instant now) const;
  std::optional<DueWait> add_or_wait(const state::JobSummary& summary, const Planned& planned,
                                     const DuePlan& plan, bool is_behind, Instant now,
                                     LaunchBatch* batch);
  std::optional<DueWait> add_plan(const state::JobSummary& summary, const Planned& planned,
                                  const DuePlan& plan, bool is_behind, Instant now,
                                  LaunchBatch* batch);
  std::optional<DueWait> add_steps(const state::JobSummary& summary, const Planned& planned,
                                   const std::vector<scheduler::Step>& steps, bool is_behind,
                                   Instant now, LaunchBatch* batch);
  std::optional<std::vector<scheduler::Step>> steps_of(const state::JobSummary& summary,
                                                       const Planned& planned, Instant now) const;
  Instant decided_until(std::uint64_t uid) const;
  void propose(LaunchBatch batch, std::function<void(bool is_committed)> then = nullptr);
  void on_outcome(const std::vector<Pending>& pending,
                  const Result<std::vector<raft::Outcome>>& outcomes);
  void watch_overload(const Pending& committed, Instant now);
  void try_again();
  void load(std::vector<std::uint64_t> uids);
  void on_loaded(const std::vector<std::uint64_t>& asked, Loaded loaded);

  Services services_;
  GroupIds& groups_;
  Term term_{services_};
  Timetable timetable_;
  DueQueue due_;
  BacklogWatch backlog_;
  OverloadWatch overload_{services_.clock};
  // Their due times have waited for something other than the leader, or were due when saved.
  boost::unordered_flat_set<std::uint64_t> excused_;
  Admission admission_;
  ReplayPace replays_;
  CatchUp catch_up_;
  boost::unordered_flat_set<std::uint64_t> loading_;  // Without those that were edited meanwhile.
  // The rule has told their launch to wait. It is proposed again only when the facts allow it.
  boost::unordered_flat_set<std::uint64_t> deferred_;
  // Were held back since their last outcome; with their tickets.
  boost::unordered_flat_map<std::uint64_t, std::uint64_t> held_;
  std::uint64_t tickets_ = 0;
  PlannedJobs cache_;
  ReadAhead read_ahead_{services_, term_, cache_};
  KeyPlanner keys_{services_, term_, make_key_callbacks()};
  bool is_overloaded_ = false;  // And room_alarm_ runs.
  Duration next_review_{0};
  UncommittedJobs uncommitted_;  // Taken from due_; retry_alarm_ runs.
  std::uint64_t proposals_ = 0;
  std::size_t open_proposals_ = 0;
  Duration awaiting_outcome_since_{0};  // Steady time.
  bool failure_logged_ = false;
  Decided decided_;
  Duration reports_awaited_until_{0};  // Steady time.
  store::SchedulerState pauses_;
  JobWalk renewal_;  // After the wall clock went far back.
  Term::Alarm turn_alarm_{term_};
  Term::Alarm room_alarm_{term_};
  Term::Alarm retry_alarm_{term_};
};

}  // namespace dkron::runner
