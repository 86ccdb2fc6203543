#include "core/state/pipelines/version9/verdicts.h"

#include <algorithm>
#include <array>
#include <map>

#include "core/state/start/policy.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"

namespace dkron::state::version9 {

using store::RunSummary;

namespace {

Result<StepVerdict> judge_by_parent(const store::Reader& reader, const store::PipelineRun& run,
                                    const store::JobDefinition& job, const std::string& name) {
  DK_ASSIGN(const auto parent,
            find_message<store::PipelineStep>(reader, step_key(run.root(), name)));
  if (!parent) {
    DK_ASSIGN(const auto above, with_ancestors(reader, {name}));
    if (!above.contains(run.job())) return StepVerdict{RunSummary::NOT_NEEDED, name};
  }
  if (!parent || parent->open_runs() > 0) return StepVerdict{RunSummary::WAITING};
  const RunSummary::Outcome outcome = parent->outcome();
  if (outcome == RunSummary::NOT_NEEDED || parent->is_replaced())
    return StepVerdict{RunSummary::NOT_NEEDED};
  const bool has_run = parent->group() != 0 && outcome != RunSummary::SKIPPED;
  if (has_run && follows(job, outcome == RunSummary::SUCCESS)) return StepVerdict{};
  if (!follows(job, true)) return StepVerdict{RunSummary::NOT_NEEDED};
  return StepVerdict{RunSummary::BLOCKED,
                     outcome == RunSummary::BLOCKED ? parent->blocked_by() : name};
}

// Why the step cannot start again now; empty if it can.
Result<std::string> why_not_resumable(const store::Reader& reader, const store::PipelineRun& run,
                                      const store::PipelineStep& step, const FoundJob& job,
                                      Instant now) {
  DK_ASSIGN(const auto reopened, reader.get(store::keys::group(job.state.uid(), step.group())));
  if (reopened) return "its lost run is still in progress";
  if (step.job() == run.job() && run.lacks_inputs()) return "its inputs were lost in an outage";
  const StartRequest request{RunKind::Resumed, now, now};
  DK_ASSIGN(const auto facts, read_start_facts(reader, job.definition, job.state, request));
  return std::string(may_start(facts, request).cause);
}

}  // namespace

Result<StepVerdict> judge_step(const store::Reader& reader, const store::PipelineRun& run,
                               const store::JobDefinition& job) {
  std::map<RunSummary::Outcome, std::string> causes;
  for (const std::string& parent : model::parents_of(job)) {
    DK_ASSIGN(const auto verdict, judge_by_parent(reader, run, job, parent));
    causes.emplace(verdict.outcome, verdict.cause);
  }
  // With `any` the most favorable parent decides, and otherwise the least favorable.
  std::array order{RunSummary::NOT_NEEDED, RunSummary::BLOCKED, RunSummary::WAITING,
                   RunSummary::RUNNING};
  if (job.parents_needed() == "any") std::ranges::reverse(order);
  for (const RunSummary::Outcome outcome : order) {
    if (causes.contains(outcome)) return StepVerdict{outcome, causes[outcome]};
  }
  return StepVerdict{RunSummary::NOT_NEEDED};
}

Result<ResumePlan> select_steps(const store::Reader& reader, const store::PipelineRun& run,
                                Instant now) {
  DK_ASSIGN(const auto steps, list_steps(reader, run.root()));
  ResumePlan plan;
  std::map<std::string, std::vector<std::string>> ready;  // With their parents.
  for (const store::PipelineStep& step : steps) {
    if (!is_unsuccessful(step)) continue;
    DK_ASSIGN(const auto job, find_job_rows(reader, step.job()));
    if (!job) continue;
    DK_ASSIGN(const auto verdict,
              step.job() == run.job() ? StepVerdict{} : judge_step(reader, run, job->definition));
    if (verdict.outcome != RunSummary::RUNNING) continue;
    DK_ASSIGN(const auto obstacle, why_not_resumable(reader, run, step, *job, now));
    if (!obstacle.empty()) {
      plan.stopped[step.job()] = obstacle;
    } else {
      ready[step.job()] =
          step.job() == run.job() ? std::vector<std::string>() : model::parents_of(job->definition);
    }
  }
  for (const auto& [name, parents] : ready) {
    const bool waits = std::ranges::any_of(
        parents, [&ready](const auto& parent) { return ready.contains(parent); });
    (waits ? plan.following : plan.jobs).push_back(name);
  }
  return plan;
}

}  // namespace dkron::state::version9
