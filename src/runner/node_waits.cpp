#include "runner/node_waits.h"

#include <algorithm>

namespace dkron::runner {

std::optional<std::vector<scheduler::Step>> NodeWaits::plan(const model::Job& job,
                                                            scheduler::PlanInput input,
                                                            bool has_node) {
  const auto seen = without_node_at_.find(job.uid);
  const bool has_waited = seen != without_node_at_.end() && input.due <= seen->second;
  if (has_node) {
    if (!has_waited) {
      forget(job.uid);
      return scheduler::plan(input);
    }
    // The wait does not count against the missed-run window. The policy still decides whether all
    // of the times that have waited run, or only the latest.
    input.missed.window = std::max(input.missed.window, job.wait_for_node + scheduler::kOnTime);
    if (input.missed.policy == model::MissedPolicy::Skip)
      input.missed.policy = model::MissedPolicy::Latest;
    return scheduler::plan(input);
  }

  const auto is_waiting = [&](Instant time) {
    const bool is_expired = !input.expires_at.is_zero() && time > input.expires_at;
    return !is_expired && input.now - time < job.wait_for_node;
  };
  if (has_waited || is_waiting(input.due)) without_node_at_[job.uid] = input.now;
  if (is_waiting(input.due)) return std::nullopt;
  // The wait is over. A launch without a node records the failure.
  if (has_waited) {
    return std::vector<scheduler::Step>{{.is_launch = true,
                                         .late = true,
                                         .first = input.due,
                                         .last = input.due,
                                         .next = scheduler::following(input.schedule, input.due)}};
  }
  // After an outage, older times are missed, and the one that would run may still wait.
  std::vector<scheduler::Step> steps = scheduler::plan(input);
  if (steps.size() > 1 && steps.back().is_launch && is_waiting(steps.back().first))
    steps.pop_back();
  return steps;
}

}  // namespace dkron::runner
