#include "core/runner/paused_steps.h"

#include <algorithm>

#include "core/runner/node_waits.h"
#include "domain/model/rows.h"

namespace dkron::runner {
namespace {

// The newest time from `first` on whose run a pause can have prevented.
Instant find_last_prevented(const model::Job& job, const cron::Schedule& schedule, Instant first,
                            Instant resumed_at, Instant now) {
  if (now - resumed_at <= scheduler::kOnTime) return resumed_at;
  const model::MissedRuns missed = missed_runs_with_wait(job.missed(), job.node_wait());
  const scheduler::Step last =
      scheduler::plan({schedule, missed, first, resumed_at, job.expires_at}).back();
  return last.is_launch ? last.first - nanoseconds(1) : resumed_at;
}

void split_miss(const scheduler::Step& miss, const cron::Schedule& schedule,
                const store::SchedulerState& state, Instant last_prevented,
                std::vector<scheduler::Step>* steps) {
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
    add_until(std::min(model::get_time(pause.until()), last_prevented),
              scheduler::MissReason::Paused);
  }
  add_until(miss.last, miss.reason);
}

}  // namespace

std::vector<scheduler::Step> attribute_to_pauses(std::vector<scheduler::Step> steps,
                                                 const model::Job& job,
                                                 const cron::Schedule& schedule,
                                                 const store::SchedulerState& state, Instant now) {
  if (state.past().empty() || steps.front().is_launch) return steps;
  const Instant resumed_at = model::get_time(state.past().rbegin()->until());
  if (steps.front().first > resumed_at) return steps;
  const Instant last_prevented =
      find_last_prevented(job, schedule, steps.front().first, resumed_at, now);
  std::vector<scheduler::Step> split;
  for (const scheduler::Step& step : steps) {
    if (step.is_launch) {
      split.push_back(step);
    } else {
      split_miss(step, schedule, state, last_prevented, &split);
    }
  }
  return split;
}

}  // namespace dkron::runner
