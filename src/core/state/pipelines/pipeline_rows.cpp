#include "core/state/pipelines/pipeline_rows.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "core/state/start/policy.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {

using store::RunSummary;

std::string pipelines_of(std::uint64_t uid) {
  std::string key = "y/p/";
  store::keys::append_u64(&key, uid);
  return key;
}

std::string pipeline_key(const store::Root& root) {
  std::string key = pipelines_of(root.uid());
  store::keys::append_u64(&key, static_cast<std::uint64_t>(root.group()));
  return key;
}

std::string step_key(const store::Root& root, const std::string& job) {
  return "y/s/" + pipeline_key(root).substr(4) + job;
}

Result<std::optional<store::PipelineRun>> find_pipeline(const store::Reader& reader,
                                                        const store::Root& root) {
  return find_message<store::PipelineRun>(reader, pipeline_key(root));
}

Result<std::vector<store::PipelineStep>> list_steps(const store::Reader& reader,
                                                    const store::Root& root) {
  return list_messages<store::PipelineStep>(reader, step_key(root, ""));
}

Result<std::set<std::string>> with_ancestors(const store::Reader& reader,
                                             std::vector<std::string> jobs) {
  std::set<std::string> found(jobs.begin(), jobs.end());
  while (!jobs.empty()) {
    DK_ASSIGN(const auto job,
              read_message<store::JobDefinition>(reader, store::keys::definition(jobs.back())));
    jobs.pop_back();
    for (const std::string& parent : model::parents_of(job)) {
      if (found.insert(parent).second) jobs.push_back(parent);
    }
  }
  return found;
}

bool needs_all(const store::JobDefinition& definition) {
  return definition.parents_size() > 0 && definition.parents_needed() != "any";
}

bool follows(const store::JobDefinition& child, bool has_succeeded) {
  return child.on_parent() == "always" || (child.on_parent() == "failure") != has_succeeded;
}

bool is_unsuccessful(const store::PipelineStep& step) {
  return step.open_runs() == 0 && step.outcome() > RunSummary::SUCCESS &&
         step.outcome() != RunSummary::NOT_NEEDED;
}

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

// A resume triggers its steps together, so one that forbids overlaps would be skipped if another
// had its concurrency key. Those that can queue go last.
Result<void> stop_rival_steps(const store::Reader& reader, ResumePlan* plan) {
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  if (cluster_version_of(cluster) < kStartRulesVersion) return {};
  std::set<std::string> taken_keys;
  std::vector<std::string> queueing;
  for (const std::string& name : std::exchange(plan->jobs, {})) {
    DK_ASSIGN(const auto job,
              read_message<store::JobDefinition>(reader, store::keys::definition(name)));
    const std::string& key = job.concurrency_key();
    if (!key.empty() && concurrency_of(job) != Concurrency::Forbid) {
      queueing.push_back(name);
    } else if (key.empty() || taken_keys.insert(key).second) {
      plan->jobs.push_back(name);
    } else {
      plan->stopped[name] = "another step with its concurrency key starts first";
    }
  }
  plan->jobs.insert(plan->jobs.end(), queueing.begin(), queueing.end());
  return {};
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

Result<ResumePlan> plan_resume(const store::Reader& reader, const store::PipelineRun& run,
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
  DK_TRY(stop_rival_steps(reader, &plan));
  return plan;
}

}  // namespace dkron::state
