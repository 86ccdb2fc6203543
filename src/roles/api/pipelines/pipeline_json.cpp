#include "roles/api/pipelines/pipeline_json.h"

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "core/runner/deadlines/review.h"
#include "core/state/definitions/job_versions.h"
#include "core/state/history/run_index.h"
#include "core/state/reasons.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/text/json_writer.h"
#include "roles/api/history/routes.h"

namespace dkron::api {
namespace {

constexpr std::size_t kShownStepsLimit = 5'000;
constexpr std::size_t kListedStepsLimit = 200;

// Each is an open object, because later passes add fields to it.
using StepsJson = std::vector<JsonWriter>;

std::optional<Instant> stored_time_json(const store::Time& time) {
  return nanos_or_null(state::index_time(model::get_time(time)));
}

std::string_view condition_name(store::PipelineGraph::Condition condition) {
  switch (condition) {
    case store::PipelineGraph::FAILURE: return "failure";
    case store::PipelineGraph::ALWAYS: return "always";
    case store::PipelineGraph::FINALLY: return "finally";
    default: return "success";
  }
}

// A run that ended before cluster version 10 has only the times of its steps.
Result<Instant> find_pipeline_end(const state::Pipeline& pipeline) {
  if (state::is_running(pipeline.run())) return Instant();
  if (pipeline.run().has_finished_at()) return model::get_time(pipeline.run().finished_at());
  Instant end;
  for (state::StepId id = 0; id < pipeline.graph().size(); ++id) {
    DK_ASSIGN(const auto step, pipeline.step(id));
    end = std::max(end, model::get_time(step.finished_at()));
  }
  return end;
}

Result<void> write_pipeline_summary(JsonWriter& json, const PipelineView& view) {
  const store::PipelineRun& run = view.pipeline().run();
  std::map<store::RunSummary::Outcome, std::size_t> outcomes;
  for (state::StepId id = 0; id < view.pipeline().graph().size(); ++id) {
    DK_ASSIGN(const auto outcome, view.outcome_of(id));
    ++outcomes[outcome];
  }
  DK_ASSIGN(const std::string cause, view.find_cause());
  DK_ASSIGN(const bool has_returned_step, view.has_returned_step());
  DK_ASSIGN(const Instant end, has_returned_step ? Instant() : find_pipeline_end(view.pipeline()));
  // Released programs expect the runs of a canceled backfill to have failed.
  const bool is_canceled = run.stop() == store::PipelineRun::CANCELED;
  json.field("id", view.id()).field("job", view.name_of(run.job()));
  json.field("status", state::is_running(run) || has_returned_step ? "running"
                       : state::has_succeeded(run)                 ? "success"
                       : is_canceled                               ? "cancelled"
                                                                   : "failed");
  json.field_if_set("still_running", has_returned_step).field("is_backfill", run.is_backfill());
  json.field("scheduled_at", stored_time_json(run.scheduled_at()));
  json.field("started_at", nanos_or_null(run.root().group()));
  json.field("finished_at", nanos_or_null(state::index_time(end)));
  json.field("cause", cause).key("counts").begin_object();
  for (const auto& [outcome, count] : outcomes) json.field(run_outcome_name(outcome), count);
  json.end();
  return {};
}

JsonWriter pipeline_step_json(const PipelineView& view, state::StepId id, bool has_values) {
  const state::PipelineGraph& graph = view.pipeline().graph();
  const store::PipelineStep& step = view.steps()[id];
  const bool is_shown = view.is_shown(step.job());
  const bool is_blocked = step.outcome() == store::RunSummary::BLOCKED;
  const std::int64_t group = is_shown ? step.group() : 0;
  auto json = JsonWriter::object();
  json.field("job", view.name_of(step.job())).key("parents").begin_array();
  for (const state::StepId parent : graph[id].parents())
    json.value(view.name_of(graph[parent].job()));
  json.end().field("on_parent", condition_name(graph[id].condition()));
  json.field("outcome", run_outcome_name(step.outcome()));
  json.field("reason", state::reason_name(step.reason())).field("waiting_for", view.awaited_by(id));
  json.field("blocked_by", is_blocked ? view.name_of(step.blocked_by()) : "");
  json.field("text", view.describe(step));
  json.field("run_id", group != 0 ? std::optional(std::to_string(group)) : std::nullopt);
  json.field("started_at", nanos_or_null(group));
  json.field("finished_at", group != 0 ? stored_time_json(step.finished_at()) : std::nullopt);
  json.field_if_set("may_have_run", state::may_have_run(step));
  if (!is_shown) return json;
  if (!step.marked_by().empty())
    json.field("marked_by", step.marked_by()).field("mark_reason", step.mark_reason());
  json.field_if_set("warning", step.warning());
  if (has_values && auth::may(view.caller(), auth::Capability::Logs, step.job()))
    json.field("values", model::Values(step.values().begin(), step.values().end()));
  return json;
}

// Also if the job has been restored since, or edited and changed back.
Result<bool> is_as_it_was(const store::Reader& reader, const store::JobDefinition& job,
                          Instant time) {
  if (model::get_time(job.changed_at()) <= time) return true;
  store::JobDefinition then;
  DK_TRY(state::scan_prefix<store::JobDefinition>(
      reader, store::keys::versions_of(job.uid()),
      [&](std::string_view, store::JobDefinition&& old) {
        const Instant saved_at = model::get_time(old.changed_at());
        if (saved_at <= time && saved_at >= model::get_time(then.changed_at()))
          then = std::move(old);
        return true;
      }));
  return state::is_same_definition(then, job);
}

// Also sets `changed` in the steps. Jobs that the caller may not read are left out.
Result<std::string> step_changes_json(const PipelineView& view, StepsJson* steps) {
  const state::PipelineGraph& graph = view.pipeline().graph();
  const store::PipelineRun& run = view.pipeline().run();
  auto changes = JsonWriter::array();
  std::size_t count = 0;
  const auto add = [&changes, &count](const std::string& job, const char* change) {
    changes.begin_object().field("job", job).field("change", change).end();
    ++count;
  };
  for (state::StepId id = 0; id < steps->size(); ++id) {
    if (!view.is_shown(graph[id].job())) continue;
    DK_ASSIGN(const auto job, state::find_message<store::JobDefinition>(
                                  view.reader(), store::keys::definition(graph[id].job())));
    const bool exists = job && graph.is_job_of(id, *job);
    const Instant start = Instant::from_unix_nanos(run.root().group());
    DK_ASSIGN(const bool is_same, exists ? is_as_it_was(view.reader(), *job, start) : false);
    if (is_same) continue;
    const char* change = exists ? "edited" : "deleted";
    (*steps)[id].field("changed", change);
    add(graph[id].job(), change);
  }
  DK_ASSIGN(const auto counters, state::read_message<store::PipelineCounters>(
                                     view.reader(), state::kPipelineCountersKey));
  if (run.graph_id() == counters.graph_edits() + 1) return changes.take();
  DK_ASSIGN(const auto current, state::read_current_graph(view.reader(), run.job()));
  for (const auto& step : current->row().steps()) {
    if (count < kShownStepsLimit && !graph.find(step.job()) && view.is_shown(step.job()))
      add(step.job(), "added");
  }
  return changes.take();
}

// Sets `expected_end` and `finish_by` in the steps, and `expected_end` in the run.
Result<void> write_expected_ends(JsonWriter& json, const PipelineView& view, Instant now,
                                 StepsJson* steps) {
  const store::PipelineRun& run = view.pipeline().run();
  if (!state::is_running(run)) return {};
  runner::DurationHistory history;
  runner::Forecaster forecaster(view.reader(), {now, TimeZone::local()}, history);
  DK_ASSIGN(const auto forecast, forecaster.forecast(view.pipeline()));
  DK_ASSIGN(const auto* root, forecaster.find_job(run.root().uid()));
  const bool has_deadlines = run.has_scheduled_at() && !run.is_backfill() && root != nullptr &&
                             model::parents_of(root->definition).empty();
  Instant last;
  bool is_known = true;
  for (state::StepId id = 0; id < forecast.size(); ++id) {
    const runner::StepForecast& step = forecast[id];
    if (step.is_final || step.fate != runner::StepForecast::Fate::Succeeds) continue;
    last = std::max(last, step.expected_end());
    is_known = is_known && step.is_end_known;
    const auto& node = view.pipeline().graph()[id];
    if (id >= steps->size() || !view.is_shown(node.job())) continue;
    JsonWriter& row = (*steps)[id];
    if (step.is_end_known) row.field("expected_end", step.expected_end());
    DK_ASSIGN(const auto* job, forecaster.find_job(node.uid()));
    if (!has_deadlines || job == nullptr || job->definition.finish_by().empty()) continue;
    DK_ASSIGN(const auto deadline,
              runner::locate_deadline(forecaster, job->definition, run.root().uid(),
                                      model::get_time(run.scheduled_at())));
    row.field("finish_by", deadline.finish_by);
  }
  if (is_known) json.field_if_set("expected_end", last);
  return {};
}

// Whether each unsuccessful step is disabled, or blocked by one that is. A step names only one of
// those that block it, but the others are judged as steps too.
Result<bool> has_only_disabled_failures(const state::Pipeline& pipeline) {
  const store::PipelineRun& run = pipeline.run();
  if (state::is_running(run) || state::has_succeeded(run) || state::is_canceled(run)) return false;
  const state::PipelineGraph& graph = pipeline.graph();
  for (state::StepId id = 0; id < graph.size(); ++id) {
    if (!state::is_unsuccessful(pipeline.phase(id))) continue;
    DK_ASSIGN(const auto step, pipeline.step(id));
    const bool is_blocked = pipeline.phase(id) == state::StepPhase::Blocked;
    const auto origin = is_blocked ? graph.find(step.blocked_by()) : id;
    if (!origin || pipeline.phase(*origin) != state::StepPhase::Skipped) return false;
    DK_ASSIGN(const auto skipped, pipeline.step(*origin));
    if (skipped.reason() != store::LedgerRow::DISABLED || skipped.failed_runs() > 0) return false;
    DK_ASSIGN(const auto job, state::read_message<store::JobState>(
                                  pipeline.reader(), store::keys::state(graph[*origin].uid())));
    if (!job.disabled_reason().empty()) return false;  // By its failures, so it is broken.
  }
  return true;
}

Result<void> write_possible_actions(JsonWriter& json, const PipelineView& view,
                                    const store::PipelineRun& run, Instant now) {
  const state::Pipeline& pipeline = view.pipeline();
  state::ResumePlan plan;
  if (state::is_running(run) ? pipeline.first_failure().has_value()
                             : !state::has_succeeded(pipeline.run())) {
    DK_ASSIGN(plan, state::plan_resume(view.reader(), run, now));
  }
  json.field("resume_obstacles", view.obstacles_in(plan));
  if (plan.jobs.empty() && !plan.uncertain.empty()) {
    state::ResumeRequest request;
    request.set_include_may_have_run(true);
    DK_ASSIGN(plan, state::plan_resume(view.reader(), run, now, request));
  }
  json.field("can_resume", !plan.jobs.empty()).field_if_set("can_resume_later", plan.is_at_limit);
  DK_ASSIGN(const bool is_doubtful, state::may_have_been_finished(view.reader(), run));
  json.field_if_set("may_have_been_finished", is_doubtful);
  json.field("can_cancel", state::is_running(run) && pipeline.can_cancel());
  return {};
}

}  // namespace

Result<std::string> pipeline_run_json(const store::Reader& reader, const auth::Principal& caller,
                                      const store::PipelineRun& run, PipelineDetail detail,
                                      Instant now) {
  const bool is_full = detail == PipelineDetail::Full;
  const std::size_t limit = is_full                            ? kShownStepsLimit
                            : detail == PipelineDetail::Listed ? kListedStepsLimit
                                                               : 0;
  DK_ASSIGN(const auto view, PipelineView::read(reader, caller, run, limit));
  auto json = JsonWriter::object();
  DK_TRY(write_pipeline_summary(json, view));
  if (detail == PipelineDetail::Summary) return json.take();
  DK_TRY(write_possible_actions(json, view, run, now));
  json.field("resumes", run.resumes()).field("resumed_by", run.resumed_by());
  json.field("cancelled_by", view.pipeline().run().canceled_by());
  if (!run.from_step().empty()) json.field("from_step", view.name_of(run.from_step()));
  StepsJson steps;
  for (state::StepId id = 0; id < view.steps().size(); ++id) {
    steps.push_back(pipeline_step_json(view, id, is_full));
    DK_ASSIGN(const auto cause, is_full ? view.cause_of(view.steps()[id]) : std::string());
    DK_ASSIGN(const bool is_running, view.is_still_running(view.steps()[id]));
    steps.back().field_if_set("cause", cause).field_if_set("still_running", is_running);
  }
  if (is_full) {
    DK_ASSIGN(const std::string changes, step_changes_json(view, &steps));
    json.field("changes", RawJson{changes});
    DK_TRY(write_expected_ends(json, view, now, &steps));
    DK_ASSIGN(const bool is_only_disabled, has_only_disabled_failures(view.pipeline()));
    json.field_if_set("only_disabled_steps", is_only_disabled);
  }
  json.field("omitted_steps", view.pipeline().graph().size() - steps.size());
  json.key("steps").begin_array();
  for (JsonWriter& step : steps) json.value(RawJson{step.take()});
  return json.take();
}

}  // namespace dkron::api
