// What the leader's side of running jobs needs from the rest of the program.
//
// The runner declares these; agent/ implements them. All on the main loop's thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/needs/needs.h"
#include "core/runner/due/node_wait_log.h"
#include "core/state/changes.h"
#include "core/state/definitions/definition_cache.h"
#include "core/state/index/job_index.h"
#include "core/state/machine.h"
#include "domain/model/jobs/job.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/task_loop.h"
#include "lib/telemetry/metrics.h"
#include "storage/raft/node.h"
#include "storage/store/store.h"

namespace dkron::runner {

// What waits for one node.
struct Backlog {
  std::size_t waiting = 0;       // Its part of Nodes::waiting().
  bool is_unresponsive = false;  // It is alive, but has begun none of them for a long time.
  std::size_t unrecorded = 0;    // Those of `waiting` that have ended. The others have not started.
};

// The nodes of the cluster, as the leader sees them.
class Nodes {
 public:
  virtual ~Nodes() = default;
  // The nodes that a job with these tags runs on now (spec engine 5.3); empty when none matches.
  // Only nodes that have the job's executor and meet the run's required needs are considered.
  virtual std::vector<state::RunTarget> select(const model::Job& job,
                                               const std::optional<model::StringMap>& tags,
                                               const needs::Needs& needs) = 0;
  // The same with the job's own tags and number of nodes.
  std::vector<state::RunTarget> select_for(const model::Job& job, const needs::Needs& needs) {
    std::optional<model::StringMap> copy;
    return select(job, model::counted_tags(job, &copy), needs);
  }
  virtual bool is_alive(const std::string& node) const = 0;
  // select() leaves out drained nodes. Those of a standby region count as drained.
  virtual bool is_drained(const std::string& /*node*/) const { return false; }
  virtual bool matches_drained_node(const model::Job&) const { return false; }
  // What excludes each node, for a job for which select() finds none.
  virtual std::string explain_no_match(const model::Job&, const needs::Needs&) const { return ""; }
  // The node's max-running-jobs; 0: it has none.
  virtual std::uint32_t limit_of(const std::string& /*node*/) const { return 0; }
  // Of the node now, for its next attempt.
  virtual std::uint64_t journal_of(const std::string& node) const = 0;
  // Hands a committed attempt to its node. Idempotent: the node knows what it was given before.
  // One with `canceled_by` is followed by cancel() in the same turn of the loop.
  virtual void dispatch(const state::AttemptOpened& attempt) = 0;
  // Has the node end a dispatched attempt. Idempotent.
  virtual void cancel(const state::CancelOrdered& order) = 0;
  // Attempts that were handed over and have no process yet, and those that this node has ended and
  // whose result is not recorded yet.
  virtual std::size_t waiting() const = 0;
  virtual Backlog backlog(const std::string& node) const = 0;
};

// What the leader counts of its own work; the other counters belong to agent/.
struct Counters {
  telemetry::Counter launched;  // On time.
  telemetry::Counter late;
  telemetry::Counter retries;
};

struct Services {
  TaskLoop& loop;
  const Clock& clock;
  Workers& workers;
  store::Store& store;
  const state::JobIndex& index;
  Nodes& nodes;
  // raft::Node::propose.
  std::function<void(std::vector<raft::Command>, raft::ProposeCallback, bool may_linger)> propose;
  TimeZone server_zone;
  Random& random;
  Counters counters;
  state::DefinitionCache* definitions = nullptr;  // The state machine's. It only saves time.
  // Runs that have waited do not start meanwhile, because the outage counts against their deadline.
  std::function<bool()> is_outage_unrecorded = [] { return false; };
  // The value of Job::dropped_setting. Any thread. Without it, as in `dkron simulate`, stored jobs
  // keep the defaults that they have.
  std::function<std::string(const model::Job&)> describe_dropped{};
  // Copies of these services share it.
  std::shared_ptr<NodeWaitLog> node_waits = std::make_shared<NodeWaitLog>();
};

// Unique and growing on this leader: the wall clock in nanoseconds, or one more than the last.
class GroupIds {
 public:
  explicit GroupIds(const Clock& clock) : clock_(clock) {}
  std::int64_t next() { return last_ = std::max(clock_.wall().unix_nanos(), last_ + 1); }
  // For a job that may be the root of a pipeline, whose runs pass a step in the order of their IDs.
  std::int64_t next_for(std::uint64_t uid) {
    const std::int64_t id = next();
    const auto ahead = ahead_.find(uid);
    if (ahead == ahead_.end()) return id;
    if (ahead->second >= id) return ++ahead->second;
    ahead_.erase(ahead);
    return id;
  }
  // The root's later IDs exceed one that another leader gave out. Other jobs are left alone,
  // because an ID is also a launch time. So is a root whose ID is far ahead, unless it
  // `keeps_order`. That leader has also used the IDs right after it, so each successor skips a
  // different number. So does each root, or those of one second would count up to the same IDs.
  void continue_after(const store::Root& root, bool keeps_order = false) {
    const Instant now = clock_.wall();
    const Duration lead(root.group() - std::max(now.unix_nanos(), last_));
    if (lead <= Duration(0) || (lead > state::kClockBack && !keeps_order)) return;
    std::int64_t& ahead = ahead_[root.uid()];
    const auto share = static_cast<std::int64_t>(root.uid() % 1'000) * 1'000'000;
    ahead = std::max(ahead, root.group() + Duration(seconds(1)).count() + now.nanos() + share);
  }

 private:
  const Clock& clock_;
  std::int64_t last_ = 0;
  std::map<std::uint64_t, std::int64_t> ahead_;  // The last ID of such roots, by uid.
};

}  // namespace dkron::runner
