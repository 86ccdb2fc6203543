// What a node remembers of runs whose results are committed.
#include <string>
#include <utility>

#include "roles/node/node_runs.h"

namespace dkron::node {

void NodeRuns::tell_end(const RunKey& key, const std::string& job_name) {
  const auto found = ended_.find(key);
  if (found == ended_.end()) return;
  const EndedRun& run = found->second;
  model::Execution execution;
  execution.job_name = job_name;
  execution.node_name = env_.node_name;
  execution.group = key.group;
  execution.attempt = key.attempt;
  execution.scheduled_at = run.scheduled_at;
  execution.started_at = run.started_at;
  execution.finished_at = run.finished_at;
  execution.success = run.success;
  execution.lost = run.lost;
  execution.exit_code = run.exit_code;
  execution.timed_out = run.timed_out;
  if (run.values) execution.values = *run.values;
  execution.output = kOutputGoneText;
  if (run.was_canceled) execution.canceled_by = "a request that was lost in an outage";
  if (run.finished_at.is_zero()) {
    execution.finished_at = env_.clock.wall();
    execution.output = kBarredText;
  }
  callbacks_.on_finished(key, std::move(execution));
}

void NodeRuns::remember_end(const RunKey& key, EndedRun run) {
  if (run.values) ended_with_values_.push_back(key);
  if (ended_with_values_.size() > kRememberedValues) {
    if (const auto old = ended_.find(ended_with_values_.front()); old != ended_.end())
      old->second.values.reset();
    ended_with_values_.pop_front();
  }
  if (!ended_.emplace(key, std::move(run)).second) return;
  ended_order_.push_back(key);
  if (ended_order_.size() <= kRememberedRuns) return;
  ended_.erase(ended_order_.front());
  ended_order_.pop_front();
}

}  // namespace dkron::node
