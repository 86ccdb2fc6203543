#include "core/runner/paused_steps.h"

#include <algorithm>

#include "domain/model/rows.h"

namespace dkron::runner {
namespace {

void split_miss(const scheduler::Step& miss, const cron::Schedule& schedule,
                const store::SchedulerState& state, std::vector<scheduler::Step>* steps) {
  Instant next = miss.first;
  const auto add_until = [&](Instant limit, scheduler::MissReason reason) {
    limit = std::min(limit, miss.last);
    if (next.is_zero() || next > limit) return;
    steps->push_back(scheduler::missed_range(schedule, next,
                                             scheduler::newest_due(schedule, next, limit), reason));
    next = steps->back().next;
  };
  for (const store::SchedulerPause& pause : state.past()) {
    add_until(model::get_time(pause.since()) - nanoseconds(1), miss.reason);
    add_until(model::get_time(pause.until()), scheduler::MissReason::Paused);
  }
  add_until(miss.last, miss.reason);
}

}  // namespace

std::vector<scheduler::Step> attribute_to_pauses(std::vector<scheduler::Step> steps,
                                                 const cron::Schedule& schedule,
                                                 const store::SchedulerState& state) {
  if (state.past().empty() || steps.front().first > model::get_time(state.past().rbegin()->until()))
    return steps;
  std::vector<scheduler::Step> split;
  for (const scheduler::Step& step : steps) {
    if (step.is_launch) {
      split.push_back(step);
    } else {
      split_miss(step, schedule, state, &split);
    }
  }
  return split;
}

}  // namespace dkron::runner
