#include "core/runner/node_waits.h"

#include <algorithm>

namespace dkron::runner {

Duration find_node_window(const state::JobIndex& index, std::uint64_t root_uid) {
  state::JobSummary root;
  return index.find(root_uid, &root) ? Duration(seconds(root.node_window_s)) : Duration(0);
}

bool has_node_window(const state::JobIndex& index, const state::AttemptOpened& attempt) {
  using Cause = model::RunOrigin::Cause;
  const model::RunOrigin& origin = attempt.origin;
  const std::uint64_t root = origin.root_uid != 0 ? origin.root_uid : attempt.job->uid;
  return origin.cause != Cause::Manual && origin.cause != Cause::ManualWithInputs &&
         find_node_window(index, root) > Duration(0);
}

bool may_wait_for_node(const Services& services, const state::AttemptOpened& attempt) {
  const model::Job& job = *attempt.job;
  return has_node_window(services.index, attempt) &&
         services.nodes.select_for(job, needs::of_run(job, needs::traits_of(attempt))).empty();
}

model::MissedRuns missed_runs_with_wait(model::MissedRuns missed, Duration wait) {
  if (wait == Duration(0)) return missed;
  const bool skips = missed.policy == model::MissedPolicy::Skip;
  missed.window = std::max(skips ? Duration(0) : missed.window, wait + scheduler::kOnTime);
  if (skips) missed.policy = model::MissedPolicy::Latest;
  return missed;
}

std::optional<std::vector<scheduler::Step>> plan_with_node_wait(scheduler::PlanInput input,
                                                                Duration wait, bool has_node) {
  input.missed = missed_runs_with_wait(input.missed, wait);
  const bool is_expired = !input.expires_at.is_zero() && input.due > input.expires_at;
  if (has_node || is_expired) return scheduler::plan(input);

  if (input.now - input.due < wait) return std::nullopt;
  // The wait has just ended. A launch without a node records the failure.
  if (input.now - input.due < wait + model::MissedRuns::kDefaultWindow) {
    return std::vector<scheduler::Step>{{.is_launch = true,
                                         .late = true,
                                         .first = input.due,
                                         .last = input.due,
                                         .next = scheduler::following(input.schedule, input.due)}};
  }
  // After an outage, older times are missed, and the one that would run may still wait.
  std::vector<scheduler::Step> steps = scheduler::plan(input);
  if (steps.size() > 1 && steps.back().is_launch && input.now - steps.back().first < wait)
    steps.pop_back();
  return steps;
}

void attribute_to_node_wait(const Services& services, std::uint64_t uid,
                            std::vector<scheduler::Step>* steps) {
  const auto length = services.node_waits->length_of(uid, services.clock.steady());
  if (!length) return;
  // Earlier times were delayed by something else, such as an outage.
  const Instant began = services.clock.wall() - *length - scheduler::kOnTime;
  for (scheduler::Step& step : *steps) {
    if (!step.is_launch && step.reason == scheduler::MissReason::Superseded && step.first >= began)
      step.reason = scheduler::MissReason::NoNode;
  }
}

}  // namespace dkron::runner
