#include "core/scheduler/plan.h"

#include <algorithm>

namespace dkron::scheduler {
namespace {

Step launch(const cron::Schedule& schedule, Instant instant, Instant now) {
  Step step;
  step.is_launch = true;
  step.first = instant;
  step.last = instant;
  step.late = now - instant > kOnTime;
  step.next = following(schedule, instant);
  return step;
}

}  // namespace

Step missed_range(const cron::Schedule& schedule, Instant first, Instant last, MissReason reason) {
  Step step;
  step.first = first;
  step.last = last;
  step.reason = reason;
  step.next = following(schedule, last);
  const cron::TimeCount counted = cron::count_range(schedule, first, last);
  step.count = counted.count;
  step.count_is_minimum = counted.is_minimum;
  return step;
}

std::vector<Step> plan(const PlanInput& in) {
  // The usual case needs only one search of the schedule.
  if (in.schedule.kind() == cron::Schedule::Kind::Fields && in.now - in.due <= kOnTime) {
    if (const Step only = launch(in.schedule, in.due, in.now); only.next > in.now) return {only};
  }
  std::vector<Step> steps;
  const bool expires_first = in.due <= in.expires_at && in.expires_at < in.now;
  const Instant newest = newest_due(in.schedule, in.due, expires_first ? in.expires_at : in.now);
  Instant oldest = in.due;

  // @after carries a window of its own: the grace period.
  const bool graceful = in.schedule.kind() == cron::Schedule::Kind::After;
  const Duration window = graceful ? in.schedule.grace() : std::max(in.missed.window, kOnTime);
  const Instant edge = in.now - window;
  if (oldest < edge) {
    if (newest < edge) {
      steps.push_back(missed_range(in.schedule, oldest, newest, MissReason::OutsideWindow));
      return steps;
    }
    const Instant first_inside =
        in.schedule.kind() == cron::Schedule::Kind::Every
            ? oldest + in.schedule.interval() * ((edge - oldest) / in.schedule.interval() + 1)
            : in.schedule.next_after(edge - nanoseconds(1));
    const Instant last_outside =
        newest_due(in.schedule, oldest, std::max(oldest, first_inside - nanoseconds(1)));
    steps.push_back(missed_range(in.schedule, oldest, last_outside, MissReason::OutsideWindow));
    oldest = following(in.schedule, last_outside);
    if (oldest.is_zero() || oldest > in.now) return steps;
  }

  switch (in.missed.policy) {
    case model::MissedPolicy::All:
      steps.push_back(launch(in.schedule, oldest, in.now));
      return steps;
    case model::MissedPolicy::Latest:
      if (oldest < newest) {
        const Instant last = newest_due(in.schedule, oldest, newest - nanoseconds(1));
        steps.push_back(
            missed_range(in.schedule, oldest, last,
                         in.overloaded ? MissReason::Overload : MissReason::Superseded));
      }
      steps.push_back(launch(in.schedule, newest, in.now));
      return steps;
    case model::MissedPolicy::Skip: break;
  }
  const auto reason = in.overloaded ? MissReason::Overload : MissReason::PolicySkip;
  if (in.now - newest > kOnTime) {
    steps.push_back(missed_range(in.schedule, oldest, newest, reason));
    return steps;
  }
  if (oldest < newest) {
    const Instant last = newest_due(in.schedule, oldest, newest - nanoseconds(1));
    steps.push_back(missed_range(in.schedule, oldest, last, reason));
  }
  steps.push_back(launch(in.schedule, newest, in.now));
  return steps;
}

}  // namespace dkron::scheduler
