// Property 2: every scheduled time and step has one outcome, which agrees with the processes.
#include <fmt/format.h>

#include <algorithm>

#include "world/properties/properties.h"

namespace dkron::sim::world {
namespace {

bool has_success(const History& history, const Work& work, const std::string& job) {
  return std::ranges::any_of(history.processes_of(work, job), &Process::has_succeeded);
}

void check_time(const History& history, const View& view, const Work& work, Verdict* verdict) {
  std::vector<const ShownTimes*> rows;
  for (const ShownTimes& row : view.ledger) {
    if (row.job == work.root && row.first <= work.time && work.time <= row.last &&
        row.outcome != "backfilled")
      rows.push_back(&row);
  }
  if (rows.size() != 1)
    return verdict->add(rows.empty() ? "lacks-outcome" : "has-two-outcomes", describe(work));
  const ShownTimes& row = *rows.front();
  const std::string example =
      fmt::format("{} is {} ({}{})", describe(work), row.outcome, row.reason, row.result);
  if (row.outcome == "waiting" || row.outcome == "pending" || row.result == "running")
    verdict->add("never-ends", example);
  if (row.result == "success" && !has_success(history, work, work.root))
    verdict->add("invents-success", example);
  const auto processes = history.processes_of(work, work.root);
  const auto requests = history.requests_about(work);
  const bool ran_by_schedule =
      !processes.empty() && (requests.empty() || processes[0]->started < requests[0]->sent);
  if (ran_by_schedule && (row.outcome == "missed" || row.outcome == "skipped") && !row.may_have_run)
    verdict->add("denies-run", example);
}

std::string describe_shown(const ShownRun& shown) {
  return fmt::format("run {} of {}, {}, is {}", clock_text(Instant::from_unix_nanos(shown.run)),
                     shown.job, shown.kind, shown.outcome);
}

void check_step(const History& history, const ShownRun& step, Verdict* verdict) {
  const Job& job = history.job(step.job);
  const Work work{step.time, job.root};
  const std::string example = describe(work) + " " + describe_shown(step);
  if (step.is_open()) verdict->add("never-ends", example);
  if (step.time.is_zero() || step.is_marked || step.may_have_run) return;
  if (step.outcome == "success" && !has_success(history, work, job.name))
    verdict->add("invents-success", example);
  if (step.outcome != "failed" || job.has_parts()) return;
  auto attempts = history.processes_of(work, job.name);
  std::erase_if(attempts, [&step](const Process* process) { return process->run != step.run; });
  if (!attempts.empty() && std::ranges::all_of(attempts, &Process::has_succeeded))
    verdict->add("denies-success", example);
}

// The users of the world never run a step manually.
void check_open_run(const History& history, const View& view, const ShownRun& run,
                    Verdict* verdict) {
  const Job& job = history.job(run.job);
  const std::string example = fmt::format("at {}, {}", clock_text(view.at), describe_shown(run));
  if (view.moment != View::Moment::Sample) verdict->add("never-ends", example);
  if (!job.is_root() && run.kind == "manual") verdict->add("views-differ", example);
  if (job.has_parts()) return;
  for (const ShownRun& step : view.steps) {
    if (step.job == run.job && step.run == run.run && step.outcome == "failed")
      verdict->add("views-differ", example + ", but has failed in its pipeline run");
  }
}

}  // namespace

void check_outcomes(const History& history, Verdict* verdict) {
  for (const View& view : history.views) {
    for (const ShownRun& run : view.open_runs) check_open_run(history, view, run, verdict);
    if (view.moment == View::Moment::Sample) continue;
    for (const ShownRun& step : view.steps) check_step(history, step, verdict);
    for (const Job& root : history.jobs) {
      if (root.period == Duration(0)) continue;
      for (Instant time = history.begin; time < history.end; time = time + root.period)
        check_time(history, view, {time, root.name}, verdict);
    }
  }
}

}  // namespace dkron::sim::world
