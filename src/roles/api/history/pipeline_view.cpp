#include "roles/api/history/pipeline_view.h"

#include <algorithm>

#include "core/state/definitions/node_wait.h"
#include "core/state/history/run_index.h"
#include "core/state/pipelines/trigger.h"
#include "core/state/reasons.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/runs/slot_waits.h"
#include "core/state/start/policy.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"
#include "roles/api/history/routes.h"
#include "roles/api/pools/wait_causes.h"

namespace dkron::api {

using state::StepId;
using state::StepPhase;
using store::PipelineStep;
using store::RunSummary;

namespace {

// Asking why a step waits can read all jobs of its concurrency key, and all earlier runs.
constexpr std::size_t kExplainedWaitsLimit = 50;
constexpr std::size_t kResumeObstaclesLimit = 20;

// Completes "waiting for ..." for a step that has been triggered. Empty if nothing is in its way.
Result<std::string> find_step_wait(const store::Reader& reader, const state::Pipeline& pipeline,
                                   StepId id, const PipelineStep& step) {
  DK_ASSIGN(const auto job, state::find_job_rows(reader, step.job()));
  if (!job) return "";
  // Whether a run waits does not depend on the present time.
  const Instant time = Instant::from_unix_nanos(pipeline.run().root().group());
  DK_ASSIGN(const auto run, state::read_message<store::OpenGroup>(
                                reader, store::keys::group(step.uid(), step.group())));
  for (const store::Target& target : run.targets()) {
    if (target.phase() != store::Target::WAITING) continue;
    DK_ASSIGN(const auto verdict,
              state::may_take_slot(reader, job->definition, job->state, run, target,
                                   model::get_time(target.waiting_since())));
    if (verdict.awaited.empty() && state::lacks_node(job->state, target)) return "a node";
    return state::awaited_text(!verdict.awaited.empty() ? verdict.reason
                               : target.pool().empty()  ? store::LedgerRow::NODE_FULL
                                                        : store::LedgerRow::POOL_FULL,
                               target.pool());
  }
  if (job->state.is_queued() && job->state.queued_root().group() == pipeline.run().root().group())
    return state::awaited_text(store::LedgerRow::QUEUED, "");
  DK_ASSIGN(const auto request, state::read_step_request(reader, pipeline, id, time));
  DK_ASSIGN(const auto facts,
            state::read_start_facts(reader, job->definition, job->state, request));
  const state::Verdict verdict = state::may_start(facts, request);
  DK_ASSIGN(const bool may_wait,
            state::may_wait_for_node(reader, job->definition, pipeline.run().root().uid()));
  if (verdict.starts() && may_wait) return "a node";
  return std::string(verdict.awaited);
}

// `graphs` remembers the answer for the graphs of the run's root.
Result<bool> has_step(const store::Reader& reader, const store::PipelineRun& run,
                      const std::string& job, std::map<std::uint64_t, bool>* graphs) {
  if (run.job() == job) return true;
  if (const auto known = graphs->find(run.graph_id()); known != graphs->end()) return known->second;
  DK_ASSIGN(const auto graph, state::find_graph(reader, run.root().uid(), run.graph_id()));
  if (graph != nullptr) return (*graphs)[run.graph_id()] = graph->find(job).has_value();
  DK_ASSIGN(const auto step, reader.get(state::step_key(run.root(), job)));
  return step || run.open_runs() > 0;
}

}  // namespace

Result<std::vector<store::PipelineRun>> list_pipeline_runs(const store::Reader& reader,
                                                           const std::string& job) {
  DK_ASSIGN(const auto roots, state::with_ancestors(reader, {job}));
  std::vector<store::PipelineRun> runs;
  for (const std::string& name : roots) {
    DK_ASSIGN(const auto root,
              state::read_message<store::JobDefinition>(reader, store::keys::definition(name)));
    DK_ASSIGN(auto stored,
              state::list_messages<store::PipelineRun>(reader, state::pipelines_of(root.uid())));
    std::map<std::uint64_t, bool> graphs;
    for (store::PipelineRun& run : stored) {
      DK_ASSIGN(const bool is_included, has_step(reader, run, job, &graphs));
      if (is_included) runs.push_back(std::move(run));
    }
  }
  std::ranges::sort(runs, std::greater<>(), [](const auto& run) { return run.root().group(); });
  return runs;
}

Result<store::PipelineRun> require_pipeline_run(const store::Reader& reader, const std::string& job,
                                                const std::string& id) {
  DK_ASSIGN(const auto found, state::require_job(reader, job));
  DK_ASSIGN(const auto runs, list_pipeline_runs(reader, job));
  std::int64_t group = whole_number<std::int64_t>(id).value_or(-1);
  for (const store::PipelineRun& run : runs) {
    if (id == "latest" || run.root().group() == group) return run;
  }
  DK_ASSIGN(const auto executions, state::list_executions(reader, found, UINT32_MAX));
  for (const model::Execution& run : executions) {
    if (run.id() == id || run.group == group)
      group = run.root_group != 0 ? run.root_group : run.group;
  }
  for (const store::PipelineRun& run : runs) {
    if (run.root().group() == group) return run;
  }
  for (const store::PipelineRun& run : runs) {
    DK_ASSIGN(const auto steps, state::list_steps(reader, run.root()));
    for (const PipelineStep& step : steps) {
      if (step.group() != 0 &&
          (step.group() == group || has_execution(reader, step.uid(), step.group(), id)))
        return run;
    }
  }
  if (!found.is_child() && found.dependent_jobs.empty())
    return fail(ErrorCode::NotFound, "job " + job + " has neither parents nor dependent jobs");
  return fail(ErrorCode::NotFound, "job " + job + " has no pipeline run " +
                                       go::quote(id.substr(0, 64)) + "; the last 100 are kept");
}

Result<PipelineView> PipelineView::read(const store::Reader& reader, const auth::Principal& caller,
                                        const store::PipelineRun& run, std::size_t steps_limit) {
  DK_ASSIGN(auto stored, state::Pipeline::read(reader, run));
  PipelineView view(reader, caller, std::move(stored));
  for (StepId i = 0; i < view.pipeline_.graph().size() && i < steps_limit; ++i) {
    DK_ASSIGN(auto step, view.read_step(i));
    if (step.open_runs() > 0 && step.outcome() == RunSummary::WAITING &&
        view.waits_.size() < kExplainedWaitsLimit && view.is_shown(step.job())) {
      DK_ASSIGN(view.waits_[i], find_step_wait(reader, view.pipeline_, i, step));
    }
    view.steps_.push_back(std::move(step));
  }
  return view;
}

Result<PipelineStep> PipelineView::read_step(StepId step) const {
  DK_ASSIGN(auto row, pipeline_.step(step));
  DK_ASSIGN(const bool is_uncertain, pipeline_.is_uncertain(step));
  row.set_is_lost(is_uncertain);
  if (row.outcome() == RunSummary::CANCELED && row.group() != 0 &&
      !state::is_canceled(pipeline_.run()) && is_shown(row.job())) {
    DK_ASSIGN(const auto attempts, state::read_attempts(reader_, row.uid(), row.group()));
    for (const store::Execution& attempt : attempts) {
      if (!attempt.canceled_by().empty()) canceled_by_[step] = attempt.canceled_by();
    }
  }
  DK_ASSIGN(const bool has_returned, is_still_running(row));
  if (has_returned) {
    row.set_outcome(RunSummary::RUNNING);
    row.clear_finished_at();
  }
  if (row.open_runs() == 0) return row;
  DK_ASSIGN(auto open, state::find_message<store::OpenGroup>(
                           reader_, store::keys::group(row.uid(), row.group())));
  // The latest of several runs may have ended before an earlier one.
  if (!open && row.group() != 0) {
    DK_TRY(state::scan_prefix<store::OpenGroup>(
        reader_, store::keys::groups_of(row.uid()), [&](std::string_view, store::OpenGroup&& run) {
          if (run.root().group() == pipeline_.run().root().group()) open = std::move(run);
          return !open;
        }));
  }
  row.set_outcome(open ? state::outcome_of(*open) : RunSummary::WAITING);
  row.set_group(open ? open->group() : 0);
  row.clear_reason();
  row.clear_finished_at();
  return row;
}

const PipelineStep* PipelineView::find(const std::string& job) const {
  const auto step = pipeline_.graph().find(job);
  return step && *step < steps_.size() ? &steps_[*step] : nullptr;
}

Result<RunSummary::Outcome> PipelineView::outcome_of(StepId step) const {
  if (step < steps_.size()) return steps_[step].outcome();
  const StepPhase phase = pipeline_.phase(step);
  if (phase <= StepPhase::Triggered) return RunSummary::WAITING;
  if (phase == StepPhase::Blocked) return RunSummary::BLOCKED;
  if (phase == StepPhase::Succeeded) return RunSummary::SUCCESS;
  if (phase >= StepPhase::NotNeeded) return RunSummary::NOT_NEEDED;
  DK_ASSIGN(const auto row, read_step(step));
  return row.outcome();
}

const std::string& PipelineView::name_of(const std::string& job) const {
  const auto [name, is_new] = names_.try_emplace(job, job);
  if (is_new && !job.empty() && !auth::may(caller_, auth::Capability::Read, job)) {
    const auto step = pipeline_.graph().find(job);
    name->second = step ? "(hidden " + std::to_string(*step + 1) + ")" : "(hidden)";
  }
  return name->second;
}

std::vector<std::string> PipelineView::awaited_by(StepId step) const {
  std::vector<std::string> names;
  if (pipeline_.phase(step) >= StepPhase::Requested) return names;
  const state::PipelineGraph& graph = pipeline_.graph();
  const auto needed = graph.is_finally(step) ? state::StepFlag::Settled : state::StepFlag::Done;
  for (const StepId parent : graph[step].parents()) {
    if (!pipeline_.has(parent, needed)) names.push_back(name_of(graph[parent].job()));
  }
  return names;
}

std::string PipelineView::describe_wait(StepId step) const {
  if (const auto parents = awaited_by(step); !parents.empty())
    return "waiting for " + joined(parents);
  if (const auto wait = waits_.find(step); wait != waits_.end() && !wait->second.empty())
    return "waiting for " + wait->second;
  return step < steps_.size() && steps_[step].group() != 0 ? "waiting for a slot"
                                                           : "waiting to start";
}

std::string PipelineView::describe(const PipelineStep& step) const {
  const StepId position = pipeline_.graph().find(step.job()).value_or(state::kRootStep);
  const std::string& cause = name_of(step.blocked_by());
  const PipelineStep* blocker = find(step.blocked_by());
  const std::string doubt = state::may_have_run(step) ? "; it may have run" : "";
  const bool is_restored = !doubt.empty() && pipeline_.run().stop() == store::PipelineRun::RESTORED;
  if (step.is_replaced() && step.open_runs() == 0)
    return "replaced by a newer run" +
           (step.outcome() == RunSummary::SUCCESS ? ", although it succeeded" : doubt);
  switch (step.outcome()) {
    case RunSummary::WAITING: return describe_wait(position);
    case RunSummary::SUCCESS:
      if (step.marked_by().empty() || !is_shown(step.job())) return "success";
      return "marked as done by " + step.marked_by() + ": " + step.mark_reason();
    case RunSummary::BLOCKED:
      if (blocker == nullptr || blocker->outcome() != RunSummary::SUCCESS || !doubt.empty())
        return "blocked by " + cause + (is_restored ? " in a restored snapshot" : "") + doubt;
      return "blocked by " + cause +
             (pipeline_.run().revision() > 0
                  ? ", which has succeeded since"
                  : ", whose run had already been recorded as lost when the node reported its "
                    "success");
    case RunSummary::NOT_NEEDED:
      if (pipeline_.phase(position) == StepPhase::LeftOut) return "left out of this backfill";
      return cause.empty() ? "not needed"
                           : "not triggered, because " + cause + " is not part of this run";
    case RunSummary::SKIPPED:
      if (state::may_have_run(step.reason())) return "interrupted by a restore or recovery" + doubt;
      if (step.reason() == store::LedgerRow::BLOCKED) return "left out of a backfill, and not run";
      return step.reason() == store::LedgerRow::NONE
                 ? "not triggered"
                 : "skipped (" + std::string(state::reason_name(step.reason())) + ")" + doubt;
    case RunSummary::FAILED:
      if (!doubt.empty()) return "lost" + doubt;
      return step.never_started() ? "failed without starting" : "failed";
    case RunSummary::PARTIALLY_FAILED: return "failed on some nodes" + doubt;
    case RunSummary::CANCELED:
      return "cancelled" +
             (canceled_by_.contains(position) ? " by " + canceled_by_.at(position) : "") + doubt;
    default: return std::string(run_outcome_name(step.outcome())) + doubt;
  }
}

Result<std::string> PipelineView::cause_of(const PipelineStep& step) const {
  // describe() says all about the others.
  const bool has_result = step.open_runs() == 0 && step.group() != 0 && step.marked_by().empty() &&
                          step.outcome() != RunSummary::CANCELED &&
                          step.outcome() != RunSummary::RUNNING && !state::may_have_run(step);
  if (!has_result || !is_shown(step.job())) return "";
  return causes_.of_finished_run(step.uid(), step.group());
}

Result<bool> PipelineView::is_still_running(const PipelineStep& step) const {
  if (!step.is_lost() || step.open_runs() > 0 || step.outcome() == RunSummary::SUCCESS)
    return false;
  DK_ASSIGN(const auto reopened, reader_.get(store::keys::group(step.uid(), step.group())));
  return reopened.has_value();
}

Result<bool> PipelineView::has_returned_step() const {
  if (state::is_running(pipeline_.run())) return false;
  for (StepId id = 0; id < pipeline_.graph().size(); ++id) {
    if (pipeline_.phase(id) != StepPhase::Failed) continue;
    DK_ASSIGN(const auto step, id < steps_.size() ? steps_[id] : read_step(id));
    DK_ASSIGN(const bool has_returned, is_still_running(step));
    if (has_returned) return true;
  }
  return false;
}

Result<std::string> PipelineView::find_cause() const {
  const store::PipelineRun& run = pipeline_.run();
  if (state::has_succeeded(run)) return "";
  if (state::is_canceled(run))
    return (run.stop() == store::PipelineRun::CANCELED ? "it" : "its backfill") +
           (" was canceled by " + run.canceled_by());
  const auto failure = pipeline_.first_failure();
  if (!failure) return "";
  DK_ASSIGN(const auto step, read_step(*failure));
  if (step.outcome() == RunSummary::RUNNING) return "";
  // Only these steps are described with a verb: "failed on some nodes", but "was skipped".
  const bool has_failed = (!step.is_replaced() || step.open_runs() > 0) &&
                          (step.outcome() == RunSummary::PARTIALLY_FAILED ||
                           (step.outcome() == RunSummary::FAILED && !state::may_have_run(step)));
  return "step " + name_of(step.job()) + (has_failed ? " " : " was ") + describe(step);
}

std::vector<std::string> PipelineView::obstacles_in(const state::ResumePlan& plan) const {
  if (!plan.refusal.empty())
    return {"pipeline run " + id() + " cannot be changed, because " + plan.refusal};
  std::vector<std::string> sentences;
  if (plan.awaits_turn)
    sentences.emplace_back(
        "the pipeline is at its max_active_runs, so the steps after the mark are owed, and start "
        "when a pipeline run has finished");
  for (const std::string& job : plan.uncertain) {
    if (sentences.size() == kResumeObstaclesLimit) break;
    sentences.push_back(
        "job " + name_of(job) +
        " may have run, or may still be running. To start it anyway, finish or resume the run with "
        "--include-may-have-run");
  }
  for (const auto& [job, reason] : plan.stopped) {
    if (sentences.size() == kResumeObstaclesLimit) break;
    if (!std::ranges::contains(plan.uncertain, job))
      sentences.push_back("job " + name_of(job) + " cannot start again, because " + reason);
  }
  return sentences;
}

}  // namespace dkron::api
