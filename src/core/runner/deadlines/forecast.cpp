#include "core/runner/deadlines/forecast.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "core/state/start/policy.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::runner {
namespace {

using Fate = StepForecast::Fate;

// What one parent means for the step; see Pipeline::judge().
Fate fate_after(const state::PipelineGraph& graph, const std::vector<StepForecast>& steps,
                state::StepId id, state::StepId parent) {
  if (graph.is_finally(id) && steps.front().fate != Fate::Blocked) return Fate::Succeeds;
  const Fate above = steps[parent].fate;
  if (above == Fate::Fails) return graph.follows(id, false) ? Fate::Succeeds : Fate::Blocked;
  return graph.follows(id, true) ? above : Fate::NotNeeded;
}

// The forecast of a step that takes no time.
StepForecast follow_parents(const state::PipelineGraph& graph,
                            const std::vector<StepForecast>& steps, state::StepId id) {
  const bool needs_any = graph[id].needs_any() && !graph.is_finally(id);
  const auto rank = [](const StepForecast& one) { return std::tuple(one.fate, one.end); };
  std::optional<StepForecast> chosen;
  bool are_all_known = true;
  for (const state::StepId parent : graph[id].parents()) {
    const StepForecast& above = steps[parent];
    StepForecast option{.fate = fate_after(graph, steps, id, parent),
                        .end = above.end,
                        .is_end_known = above.is_end_known,
                        .critical_parent = parent,
                        .culprit = above.culprit};
    const bool is_unaffected = option.fate == Fate::Succeeds && above.fate != Fate::Succeeds;
    if (is_unaffected || steps[above.culprit].cause.empty()) option.culprit = id;
    if (above.is_final && option.fate == Fate::Succeeds) option.critical_parent = id;
    are_all_known = are_all_known && above.is_end_known;
    if (!chosen || (rank(option) < rank(*chosen)) == needs_any) chosen = option;
  }
  StepForecast step = chosen.value_or(StepForecast{.critical_parent = id, .culprit = id});
  if (!needs_any) step.is_end_known = are_all_known;
  if (!graph[id].needs_any() && !graph[id].outside_parent().empty()) step.fate = Fate::NotNeeded;
  return step;
}

void blame_step(state::StepId id, Fate fate, const std::string& cause, StepForecast* step) {
  step->fate = fate;
  step->culprit = step->critical_parent = id;
  step->cause = cause;
}

void forecast_pending(const StepFacts& facts, state::StepId id, ForecastTime time,
                      StepForecast* step) {
  const Instant ready = step->end;
  // A queued run starts when the run before it ends, however long it has waited.
  const Instant start =
      facts.time.is_zero() ? time.end_of_delay(ready) : std::max(ready, facts.time);
  const state::Verdict verdict =
      state::may_start({.job = facts.job},
                       {state::RunKind::Dependent, id == state::kRootStep ? ready : start, start});
  if (verdict.action == state::Verdict::Action::Skip)
    return blame_step(id, Fate::Blocked, "will not start, because " + std::string(verdict.cause),
                      step);
  if (!facts.cause.empty() && start > ready) blame_step(id, Fate::Succeeds, facts.cause, step);
  step->end = start + facts.typical;
  step->is_end_known = step->is_end_known && facts.has_durations;
}

}  // namespace

Instant ForecastTime::end_of_delay(Instant since) const {
  if (since >= now) return since;
  return expects_delays ? now + std::min(now - since, kLongestAssumedDelay) : now;
}

// Only the recent attempts that took at least as long as this one has say anything about its end.
Instant forecast_attempt(const RecentDurations& durations, Instant start, ForecastTime time) {
  const std::vector<Duration>& all = durations.attempts;
  if (all.empty()) return std::max(start, time.now);
  // One attempt that hung last week must not make every slightly slow one look hopeless.
  const auto outliers = std::ranges::upper_bound(all, all[(all.size() - 1) / 2] * 3 / 2);
  const auto longer = std::lower_bound(all.begin(), outliers, time.now - start);
  if (longer == outliers) return time.end_of_delay(start + outliers[-1]);
  return start + longer[(outliers - longer - 1) / 2];
}

Instant forecast_run(const RecentDurations& durations, const store::OpenGroup& run,
                     ForecastTime time) {
  const Instant launch = Instant::from_unix_nanos(run.group());
  Instant end = time.now;
  for (const store::Target& target : run.targets()) {
    if (target.phase() == store::Target::FINAL) continue;
    Instant start =
        std::max({launch, model::get_time(target.admitted_at()), model::get_time(target.retry_at()),
                  model::get_time(target.started_at())});
    if (target.phase() == store::Target::WAITING) {
      // The wait that is usual for this job is no delay.
      const Duration work = forecast_attempt(durations, launch, {launch}) - launch;
      start = std::max(launch + durations.typical - work, model::get_time(target.waiting_since()));
    }
    if (target.phase() != store::Target::OPEN) {
      start = time.end_of_delay(start);
    } else if (target.attempt() > 1 && !target.has_started_at()) {
      start = time.now;
    }
    end = std::max(end, forecast_attempt(durations, start, time));
  }
  return end;
}

Instant StepForecast::expected_end() const {
  return fate == Fate::Succeeds && !is_final && is_end_known ? end.floor_seconds() : Instant();
}

std::vector<StepForecast> forecast_steps(const state::PipelineGraph& graph,
                                         const std::vector<StepFacts>& facts, Instant scheduled_at,
                                         ForecastTime time) {
  DK_ASSERT(facts.size() == graph.size());
  using Phase = StepFacts::Phase;
  std::vector<StepForecast> steps;
  steps.reserve(facts.size());
  for (state::StepId id = 0; id < graph.size(); ++id) {
    const StepFacts& known = facts[id];
    StepForecast step = follow_parents(graph, steps, id);
    step.end = std::max(step.end, scheduled_at);
    step.is_final = known.phase > Phase::Running;
    step.was_held = known.was_held;
    const bool may_run = step.fate == Fate::Succeeds;
    if (known.phase == Phase::Pending) {
      if (may_run) forecast_pending(known, id, time, &step);
    } else if (known.phase == Phase::Blocked) {
      if (may_run) blame_step(id, Fate::Blocked, "was not started", &step);
    } else if (known.phase == Phase::NotNeeded) {
      if (may_run) step.fate = Fate::NotNeeded;
    } else {
      const Fate unsuccessful = known.phase == Phase::Failed ? Fate::Fails : Fate::Blocked;
      blame_step(id, known.phase <= Phase::Succeeded ? Fate::Succeeds : unsuccessful, known.cause,
                 &step);
      step.end = known.time.is_zero() ? time.now : known.time;
      step.is_end_known = step.is_final || known.has_durations;
    }
    if (step.cause == known.cause) step.needed_job = known.needed_job;
    steps.push_back(std::move(step));
  }
  return steps;
}

std::vector<state::StepId> critical_path(const std::vector<StepForecast>& steps, state::StepId id) {
  std::vector<state::StepId> path{id};
  while (steps[path.back()].critical_parent != path.back())
    path.push_back(steps[path.back()].critical_parent);
  std::ranges::reverse(path);
  return path;
}

}  // namespace dkron::runner
