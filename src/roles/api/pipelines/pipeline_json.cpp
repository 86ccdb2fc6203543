#include "roles/api/pipelines/pipeline_json.h"

#include <algorithm>
#include <boost/json.hpp>

#include "core/runner/deadlines/review.h"
#include "core/state/definitions/job_versions.h"
#include "core/state/history/run_index.h"
#include "core/state/reasons.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "roles/api/history/routes.h"

namespace dkron::api {
namespace {

constexpr std::size_t kShownStepsLimit = 5'000;
constexpr std::size_t kListedStepsLimit = 200;

boost::json::value stored_time_json(const store::Time& time) {
  return nanos_as_json(state::index_time(model::get_time(time)));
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

Result<boost::json::object> pipeline_summary_json(const PipelineView& view) {
  const store::PipelineRun& run = view.pipeline().run();
  std::map<store::RunSummary::Outcome, std::size_t> outcomes;
  for (state::StepId id = 0; id < view.pipeline().graph().size(); ++id) {
    DK_ASSIGN(const auto outcome, view.outcome_of(id));
    ++outcomes[outcome];
  }
  boost::json::object counts;
  for (const auto& [outcome, count] : outcomes) counts[run_outcome_name(outcome)] = count;
  DK_ASSIGN(const std::string cause, view.find_cause());
  DK_ASSIGN(const Instant end, find_pipeline_end(view.pipeline()));
  // Released programs expect the runs of a canceled backfill to have failed.
  const bool is_canceled = run.stop() == store::PipelineRun::CANCELED;
  return boost::json::object{{"id", view.id()},
                             {"job", view.name_of(run.job())},
                             {"status", state::is_running(run)      ? "running"
                                        : state::has_succeeded(run) ? "success"
                                        : is_canceled               ? "cancelled"
                                                                    : "failed"},
                             {"is_backfill", run.is_backfill()},
                             {"scheduled_at", stored_time_json(run.scheduled_at())},
                             {"started_at", nanos_as_json(run.root().group())},
                             {"finished_at", nanos_as_json(state::index_time(end))},
                             {"cause", cause},
                             {"counts", std::move(counts)}};
}

boost::json::object pipeline_step_json(const PipelineView& view, state::StepId id,
                                       bool has_values) {
  const state::PipelineGraph& graph = view.pipeline().graph();
  const store::PipelineStep& step = view.steps()[id];
  const bool is_shown = view.is_shown(step.job());
  const bool is_blocked = step.outcome() == store::RunSummary::BLOCKED;
  boost::json::array parents;
  for (const state::StepId parent : graph[id].parents())
    parents.emplace_back(view.name_of(graph[parent].job()));
  const std::int64_t group = is_shown ? step.group() : 0;
  boost::json::object row{{"job", view.name_of(step.job())},
                          {"parents", std::move(parents)},
                          {"on_parent", condition_name(graph[id].condition())},
                          {"outcome", run_outcome_name(step.outcome())},
                          {"reason", state::reason_name(step.reason())},
                          {"waiting_for", boost::json::value_from(view.awaited_by(id))},
                          {"blocked_by", is_blocked ? view.name_of(step.blocked_by()) : ""},
                          {"text", view.describe(step)},
                          {"run_id", nullptr},
                          {"started_at", nanos_as_json(group)},
                          {"finished_at", nullptr}};
  if (state::may_have_run(step)) row["may_have_run"] = true;
  if (!is_shown) return row;
  if (group != 0) {
    row["run_id"] = std::to_string(group);
    row["finished_at"] = stored_time_json(step.finished_at());
  }
  if (!step.marked_by().empty()) {
    row["marked_by"] = step.marked_by();
    row["mark_reason"] = step.mark_reason();
  }
  if (!step.warning().empty()) row["warning"] = step.warning();
  if (has_values && auth::may(view.caller(), auth::Capability::Logs, step.job()))
    row["values"] =
        boost::json::value_from(model::Values(step.values().begin(), step.values().end()));
  return row;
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
Result<boost::json::array> list_step_changes(const PipelineView& view, boost::json::array* steps) {
  const state::PipelineGraph& graph = view.pipeline().graph();
  const store::PipelineRun& run = view.pipeline().run();
  boost::json::array changes;
  for (state::StepId id = 0; id < steps->size(); ++id) {
    if (!view.is_shown(graph[id].job())) continue;
    DK_ASSIGN(const auto job, state::find_message<store::JobDefinition>(
                                  view.reader(), store::keys::definition(graph[id].job())));
    const bool exists = job && graph.is_job_of(id, *job);
    const Instant start = Instant::from_unix_nanos(run.root().group());
    DK_ASSIGN(const bool is_same, exists ? is_as_it_was(view.reader(), *job, start) : false);
    if (is_same) continue;
    const char* change = exists ? "edited" : "deleted";
    (*steps)[id].get_object()["changed"] = change;
    changes.push_back(boost::json::object{{"job", graph[id].job()}, {"change", change}});
  }
  DK_ASSIGN(const auto counters, state::read_message<store::PipelineCounters>(
                                     view.reader(), state::kPipelineCountersKey));
  if (run.graph_id() == counters.graph_edits() + 1) return changes;
  DK_ASSIGN(const auto current, state::read_current_graph(view.reader(), run.job()));
  for (const auto& step : current->row().steps()) {
    if (changes.size() < kShownStepsLimit && !graph.find(step.job()) && view.is_shown(step.job()))
      changes.push_back(boost::json::object{{"job", step.job()}, {"change", "added"}});
  }
  return changes;
}

// Sets `expected_end` and `finish_by` in the steps, and `expected_end` in the run.
Result<void> add_expected_ends(const PipelineView& view, Instant now, boost::json::array* steps,
                               boost::json::object* json) {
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
    boost::json::object& row = (*steps)[id].get_object();
    if (step.is_end_known) row["expected_end"] = format_rfc3339(step.expected_end());
    DK_ASSIGN(const auto* job, forecaster.find_job(node.uid()));
    if (!has_deadlines || job == nullptr || job->definition.finish_by().empty()) continue;
    DK_ASSIGN(const auto deadline,
              runner::locate_deadline(forecaster, job->definition, run.root().uid(),
                                      model::get_time(run.scheduled_at())));
    row["finish_by"] = format_rfc3339(deadline.finish_by);
  }
  if (is_known && !last.is_zero()) (*json)["expected_end"] = format_rfc3339(last);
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

Result<void> add_possible_actions(const PipelineView& view, const store::PipelineRun& run,
                                  Instant now, boost::json::object* json) {
  const state::Pipeline& pipeline = view.pipeline();
  state::ResumePlan plan;
  if (state::is_running(run) ? pipeline.first_failure().has_value()
                             : !state::has_succeeded(pipeline.run())) {
    DK_ASSIGN(plan, state::plan_resume(view.reader(), run, now));
  }
  (*json)["resume_obstacles"] = boost::json::value_from(view.obstacles_in(plan));
  if (plan.jobs.empty() && !plan.uncertain.empty()) {
    state::ResumeRequest request;
    request.set_include_may_have_run(true);
    DK_ASSIGN(plan, state::plan_resume(view.reader(), run, now, request));
  }
  (*json)["can_resume"] = !plan.jobs.empty();
  if (plan.is_at_limit) (*json)["can_resume_later"] = true;
  DK_ASSIGN(const auto cluster, state::read_cluster(view.reader()));
  (*json)["can_cancel"] = state::is_running(run) && pipeline.can_cancel() &&
                          state::cluster_version_of(cluster) >= state::kPipelineGraphVersion;
  return {};
}

}  // namespace

Result<boost::json::object> pipeline_run_json(const store::Reader& reader,
                                              const auth::Principal& caller,
                                              const store::PipelineRun& run, PipelineDetail detail,
                                              Instant now) {
  const bool is_full = detail == PipelineDetail::Full;
  const std::size_t limit = is_full                            ? kShownStepsLimit
                            : detail == PipelineDetail::Listed ? kListedStepsLimit
                                                               : 0;
  DK_ASSIGN(const auto view, PipelineView::read(reader, caller, run, limit));
  DK_ASSIGN(auto json, pipeline_summary_json(view));
  if (detail == PipelineDetail::Summary) return json;
  DK_TRY(add_possible_actions(view, run, now, &json));
  json["resumes"] = run.resumes();
  json["resumed_by"] = run.resumed_by();
  json["cancelled_by"] = view.pipeline().run().canceled_by();
  if (!run.from_step().empty()) json["from_step"] = view.name_of(run.from_step());
  boost::json::array steps;
  for (state::StepId id = 0; id < view.steps().size(); ++id) {
    steps.push_back(pipeline_step_json(view, id, is_full));
    DK_ASSIGN(const auto cause, is_full ? view.cause_of(view.steps()[id]) : std::string());
    if (!cause.empty()) steps.back().get_object()["cause"] = cause;
  }
  if (is_full) {
    DK_ASSIGN(json["changes"], list_step_changes(view, &steps));
    DK_TRY(add_expected_ends(view, now, &steps, &json));
    DK_ASSIGN(const bool is_only_disabled, has_only_disabled_failures(view.pipeline()));
    if (is_only_disabled) json["only_disabled_steps"] = true;
  }
  json["omitted_steps"] = view.pipeline().graph().size() - steps.size();
  json["steps"] = std::move(steps);
  return json;
}

}  // namespace dkron::api
