#include "roles/node/ended_runs.h"

#include <utility>

namespace dkron::node {

void EndedRuns::add(const model::RunKey& key, EndedRun run) {
  if (run.values) with_values_.push_back(key);
  if (with_values_.size() > kWithValuesLimit) {
    if (const auto old = runs_.find(with_values_.front()); old != runs_.end()) {
      old->second.values.reset();
      old->second.lost = std::exchange(old->second.success, false);
      old->second.was_canceled |= old->second.lost;  // No retry may repeat a success.
    }
    with_values_.pop_front();
  }
  if (!runs_.emplace(key, std::move(run)).second) return;
  order_.push_back(key);
  if (order_.size() <= kLimit) return;
  runs_.erase(order_.front());
  order_.pop_front();
}

std::optional<model::Execution> EndedRuns::find_result(const model::RunKey& key) const {
  const auto found = runs_.find(key);
  if (found == runs_.end()) return std::nullopt;
  const EndedRun& run = found->second;
  model::Execution execution;
  execution.group = key.group;
  execution.attempt = key.attempt;
  execution.scheduled_at = run.scheduled_at;
  execution.started_at = run.started_at;
  execution.finished_at = run.finished_at;
  execution.success = run.success;
  execution.lost = run.lost;
  execution.exit_code = run.exit_code;
  execution.timed_out = run.timed_out;
  execution.http_status = run.http_status;
  if (run.values) execution.values = *run.values;
  if (run.was_canceled) execution.canceled_by = "a request that was lost in an outage";
  return execution;
}

}  // namespace dkron::node
