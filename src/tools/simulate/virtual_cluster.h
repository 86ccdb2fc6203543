// VirtualCluster: a leader for one group of jobs, on a virtual clock.
//
// The engine and the apply rules are those of a real server. Raft is replaced by applying each
// proposal at once to a store in memory. One thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/runner/engine/engine.h"
#include "core/runner/engine/virtual_loop.h"
#include "core/state/definitions/definition_cache.h"
#include "storage/store/memory_store.h"
#include "tools/simulate/event.h"
#include "tools/simulate/job_groups.h"
#include "tools/simulate/virtual_nodes.h"

namespace dkron::simulate {

// What the clusters of one simulation share. It outlives them.
struct Surroundings {
  const Scenario& scenario;
  std::span<const Outage> outages;  // Sorted and disjoint.
  Random& random;
  runner::Counters counters;
};

struct ClusterJob {
  JobNumber number = 0;
  model::Job job;                            // As it was created, with its calendars' days.
  std::optional<cron::Schedule> schedule{};  // Absent for a child.
  Instant next{};                            // Its oldest scheduled time without an outcome.
  MissedDeadlines missed_deadlines{};
  std::uint64_t owed = 0;  // The times that events have reported so far.
};

// Whether a job of a live cluster has a hold that has not ended by `time`.
inline bool is_held_at(const model::Job& job, Instant time) {
  return !job.held_since.is_zero() && (job.held_until.is_zero() || time < job.held_until);
}

class VirtualCluster {
 public:
  // Creates the jobs just before the range starts. Appends what happens to `events`.
  VirtualCluster(const Surroundings& surroundings, const JobGroup& group, Events& events);

  // The first error, after which nothing more happens.
  const Result<void>& status() const { return status_; }
  Instant now() const { return clock_.wall(); }
  // A job's uid is its position plus one.
  const std::vector<ClusterJob>& jobs() const { return jobs_; }
  const NodeReports& nodes() const { return nodes_.reports(); }

  // Advances to the next timer. False at the end of the range, and after an error.
  bool step();
  // Call once, at the end: records the scheduled times that are still queued or waiting.
  void finish();

  // There is a leader, no run is in progress, queued or waiting, and nothing is overdue.
  bool is_idle() const;
  // Until then, the ID or the start of a new run may depend on earlier launches.
  Instant settles_at() const {
    return std::max(last_launch_, last_start_ + start_interval_) + milliseconds(1);
  }
  // Changes whenever the same scheduled times might from now on be handled differently.
  std::uint64_t generation() const { return generation_ + launcher_lane_.worker_tasks(); }
  // Moves the next scheduled time of a job forward, without an outcome for those in between.
  void skip_to(std::size_t position, Instant next);

 private:
  using VirtualLoop = runner::VirtualLoop;

  runner::Services services_on(VirtualLoop::Lane& lane);
  VirtualNodes::Callbacks node_callbacks();
  Result<void> create_jobs(const JobGroup& group);
  Result<void> create_calendars(const model::Job& job);
  Result<void> create_pool(const std::string& name);
  Result<void> create_job(JobNumber number);
  Result<void> hold_job(const model::Job& job);

  void await_outage();
  void take_over();

  void propose(std::vector<raft::Command> commands, raft::ProposeCallback done);
  Result<void> submit(const raft::Command& command);
  Result<std::vector<raft::Outcome>> apply(std::span<const raft::Command> commands);
  Result<void> take_ledger_rows();
  bool starts_deletion_period(std::string_view key, const store::LedgerRow& row) const;
  void record_row(std::string_view key, const store::LedgerRow& stored);
  void track_waits(const state::Changes& changes);
  void count_missed_deadlines(const std::string& update);
  void record_wait(std::uint64_t uid, Duration length);
  void publish(const state::Change& change);
  void record(Event::Kind kind, std::uint64_t uid);

  const Surroundings& surroundings_;
  Events& events_;
  Result<void> status_;
  std::vector<ClusterJob> jobs_;
  std::uint64_t log_index_ = 0;
  std::uint64_t generation_ = 0;
  Instant last_launch_;
  Instant last_start_;  // Of a run or a leader. A pool's rate counts from it.
  Duration start_interval_{0};
  std::map<runner::SlotKey, Instant> waiting_since_;
  std::size_t past_outages_ = 0;
  bool has_leader_ = false;
  bool has_needs_ = false;
  bool has_delete_after_ = false;

  runner::VirtualClock clock_;
  VirtualLoop loop_{clock_};
  VirtualLoop::Lane outage_lane_{loop_, VirtualLoop::Rank::Outages};
  VirtualLoop::Lane node_lane_{loop_, VirtualLoop::Rank::Nodes};
  VirtualLoop::Lane runner_lane_{loop_, VirtualLoop::Rank::Runner};
  VirtualLoop::Lane launcher_lane_{loop_, VirtualLoop::Rank::Launcher};
  store::MemoryStore store_;
  state::DefinitionCache definitions_;
  state::JobIndex index_;
  VirtualNodes nodes_;
  runner::Engine engine_;
  std::unique_ptr<Timer> outage_timer_;
};

}  // namespace dkron::simulate
