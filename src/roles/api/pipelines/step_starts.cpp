#include "roles/api/pipelines/step_starts.h"

#include <algorithm>
#include <utility>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/definitions/job_rows.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/pipelines/replay_check.h"
#include "core/state/pipelines/replay_plan.h"
#include "core/state/pipelines/step_context.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "roles/api/history/pipeline_view.h"

namespace dkron::api {
namespace {

// A failure before that many pipeline runs is unlikely to be what a manual run is meant to repair.
constexpr std::size_t kRecentPipelineRuns = 5;

// A sentence, after a period, if the job is an unsuccessful step of a run that can be resumed.
Result<std::string> advise_resume(const store::Reader& reader, const auth::Principal& caller,
                                  const std::string& job, Instant now) {
  if (!auth::may(caller, auth::Capability::Read, job)) return "";
  DK_ASSIGN(auto runs, list_pipeline_runs(reader, job));
  std::erase_if(runs, [&job](const store::PipelineRun& run) { return run.job() == job; });
  runs.resize(std::min(runs.size(), kRecentPipelineRuns));
  for (const store::PipelineRun& run : runs) {
    DK_ASSIGN(const auto step,
              state::read_message<store::PipelineStep>(reader, state::step_key(run.root(), job)));
    if (!state::is_unsuccessful(step)) continue;
    DK_ASSIGN(const auto plan, state::plan_resume(reader, run, now));
    if (!plan.jobs.empty() || !plan.stopped.empty() || plan.is_at_limit)
      return ". To continue the run that failed, use `dkron pipeline resume " + job + " " +
             std::to_string(run.root().group()) + "`";
  }
  return "";
}

Result<bool> starts_other_jobs(const store::Reader& reader, const state::FoundJob& job) {
  if (job.state.dependent_jobs().empty()) return false;
  DK_ASSIGN(const auto graph, state::read_current_graph(reader, job.state.name()));
  return std::ranges::any_of(graph->children(state::kRootStep),
                             [&graph](state::StepId child) { return graph->is_reachable(child); });
}

std::string resume_from_command(const std::string& job, const store::PipelineRun& run) {
  return "`dkron pipeline resume " + job + " " + std::to_string(run.root().group()) + " --from " +
         job + "`";
}

std::vector<std::string> warn_of_continued_run(const std::string& job,
                                               const state::ReplayPlan& plan) {
  const store::PipelineRun& run = plan.continued->run();
  std::vector<std::string> warnings;
  if (plan.has_outdated_values)
    warnings.push_back(
        "a step above has produced other values since that execution. The replay gets the old "
        "ones, and later steps the new ones; to use only the new ones, run " +
        resume_from_command(job, run));
  if (plan.repeats_success && !plan.resume.following.empty())
    warnings.push_back("the replay continues pipeline run " + std::to_string(run.root().group()) +
                       ", so the jobs below " + job + " run again too" +
                       (plan.repeats_uncertain
                            ? ", including one that may have run, or may still be running"
                            : ""));
  return warnings;
}

Result<std::string> warn_of_bypassed_run(const store::Reader& reader, const std::string& job,
                                         const store::PipelineRun& run, Instant now) {
  std::string warning =
      "the replay does not count for pipeline run " + std::to_string(run.root().group()) +
      (state::is_running(run) ? ", which is in progress" : ", which has not succeeded") +
      ", so steps may run in both";
  state::ResumeRequest request;
  request.set_from_step(job);
  DK_ASSIGN(const auto plan, state::plan_resume(reader, run, now, request));
  if (plan.jobs.empty()) return warning;
  return warning + ". To repeat " + job + " and all steps below it in that run instead, use " +
         resume_from_command(job, run);
}

// Warnings about the effect of a manual run or a replay on the steps around it.
Result<std::vector<std::string>> warn_of_other_steps(const store::Reader& reader,
                                                     const state::FoundJob& job,
                                                     const state::ReplayedStep& replayed,
                                                     const state::ReplayPlan& plan, Instant now) {
  const std::string& name = job.state.name();
  std::vector<std::string> warnings;
  if (plan.continued) warnings = warn_of_continued_run(name, plan);
  DK_ASSIGN(const bool begins_run, plan.continued ? false : starts_other_jobs(reader, job));
  if (begins_run)
    warnings.push_back("the jobs below " + name + " run again too, in a new pipeline run");
  DK_ASSIGN(const auto bypassed, state::find_bypassed_run(reader, job.definition, replayed, plan));
  if (!bypassed) return warnings;
  DK_ASSIGN(auto warning, warn_of_bypassed_run(reader, name, *bypassed, now));
  warnings.push_back(std::move(warning));
  return warnings;
}

// The ID of a pipeline run selects the step's latest execution. If that has repaired a failure, the
// caller most likely means the failure.
Result<std::string> find_meant_execution(const store::Reader& reader, std::uint64_t uid,
                                         const model::Execution& execution,
                                         const std::string& named) {
  std::string id = execution.id();
  if (!execution.success || named != std::to_string(execution.root_group)) return id;
  const auto check = [&](std::string_view, const store::Execution& row) {
    if (!row.success() && state::root_of(row).group() == execution.root_group)
      id = model::Execution::make_id(model::get_time(row.started_at()), row.node());
    return true;
  };
  DK_TRY(state::scan_prefix<store::Execution>(reader, store::keys::executions_of(uid), check));
  return id;
}

}  // namespace

Result<std::string> read_named_step(const Exchange& exchange, const JsonFields& fields,
                                    const std::string& field) {
  DK_ASSIGN(std::string step, string_field(fields, field));
  if (!fields.contains(field)) return step;
  if (step.empty()) return invalid(field + " must be the name of a job");
  const auth::Principal& caller = exchange.grant().principal();
  if (auth::may(caller, auth::Capability::Run, step)) return step;
  return auth::deny(caller, auth::Capability::Run, step);
}

bool has_parent(const state::JobIndex& index, const std::string& job) {
  state::JobRef ref;
  state::JobSummary summary;
  return index.find(job, &ref) && index.find(ref.uid, &summary) && summary.has_parent;
}

bool owes_work(const state::JobIndex& index, const std::string& job) {
  state::JobRef ref;
  return index.find(job, &ref) && index.flags_of(ref.uid).owes;
}

Result<StepStart> review_step_start(const store::Reader& reader, const auth::Principal& caller,
                                    const std::string& job, const std::string& repeats,
                                    Instant now) {
  StepStart start;
  DK_ASSIGN(const auto found, state::find_job_rows(reader, job));
  if (!found) return start;
  state::ReplayedStep replayed;
  if (!repeats.empty()) {
    DK_ASSIGN(replayed, state::find_replayed_step(reader, found->definition, repeats));
  }
  DK_ASSIGN(const auto plan, state::plan_replay(reader, found->definition, replayed));
  if (plan.continued) start.continued_run = plan.continued->run().root().group();
  const bool is_step = !model::parents_of(found->definition).empty();
  const bool was_triggered = replayed.root && replayed.root->uid() != found->definition.uid();
  if (is_step && (!replayed.context || (!was_triggered && replayed.context->received().empty()))) {
    DK_ASSIGN(const std::string advice, advise_resume(reader, caller, job, now));
    start.warnings.push_back(
        "job " + job + " is a step of a pipeline, but " +
        (repeats.empty()
             ? "a manual run gets no values from the steps above it"
             : "this replay gets no values, because none are known for that execution") +
        advice);
  } else if (!is_step && repeats.empty()) {
    if (found->state.has_owed() && state::must_each_succeed(found->definition))
      start.warnings.push_back("a manual run does not finish the scheduled times that job " + job +
                               " owes; `dkron owed finish " + job + "` does");
  } else {
    DK_ASSIGN(start.warnings, warn_of_other_steps(reader, *found, replayed, plan, now));
  }
  return start;
}

Result<StepStart> review_replay(const store::Reader& reader, const auth::Principal& caller,
                                const model::Execution& execution, const std::string& named,
                                Instant now) {
  const std::string& name = execution.job_name;
  DK_ASSIGN(auto start, review_step_start(reader, caller, name, execution.id(), now));
  DK_ASSIGN(const auto job, state::find_job_rows(reader, name));
  if (!job) return start;
  DK_ASSIGN(const auto meant, find_meant_execution(reader, job->state.uid(), execution, named));
  DK_ASSIGN(auto duplicate, state::check_duplicate_replay(reader, *job, meant));
  if (duplicate.needs_confirmation) {
    start.duplicate = std::move(duplicate.why);
    start.failed_execution = meant;
  } else if (!duplicate.why.empty()) {
    start.warnings.push_back(std::move(duplicate.why));
  } else if (execution.success || execution.finished_at.is_zero()) {
    start.warnings.push_back("execution " + execution.id() +
                             (execution.success ? " succeeded" : " is still running") +
                             ", so a replay does its work again");
  }
  return start;
}

Result<std::vector<std::string>> warn_of_owed_progress(const store::Reader& reader,
                                                       const model::Job& root,
                                                       const std::vector<Instant>& times) {
  std::size_t begun = 0;
  for (const Instant time : times) {
    DK_ASSIGN(const auto entry, state::find_owed_time(reader, root.uid, time.unix_nanos()));
    if (entry && entry->pipeline_run() != 0 && entry->step() != root.name) ++begun;
  }
  if (begun == 0) return std::vector<std::string>();
  return std::vector{"for " + std::to_string(begun) +
                     " of these times, only some steps are owed. Once the backfill has started "
                     "such a time, all are, even if you cancel it; `dkron owed finish " +
                     root.name + "` runs only what is left"};
}

Result<std::vector<std::string>> list_runs_to_resume(const store::Reader& reader,
                                                     std::uint64_t root_uid, Instant since,
                                                     Instant until) {
  DK_ASSIGN(const auto runs,
            state::list_messages<store::PipelineRun>(reader, state::pipelines_of(root_uid)));
  std::vector<std::string> ids;
  for (const store::PipelineRun& run : runs) {
    const Instant time = model::get_time(run.scheduled_at());
    if (!run.has_scheduled_at() || time < since || time > until || state::is_running(run) ||
        run.superseded_by() != 0 || (run.graph_id() != 0 && run.failed_step().empty()))
      continue;
    DK_ASSIGN(const auto pipeline, state::Pipeline::read(reader, run));
    DK_ASSIGN(const auto root, pipeline.step(state::kRootStep));
    DK_ASSIGN(const auto backfilled, state::find_message<store::BackfilledRun>(
                                         reader, store::keys::backfilled(root_uid, time)));
    const bool is_missed =
        state::is_unsuccessful(root) &&
        (root.group() == 0 || root.never_started() || state::may_have_run(root)) &&
        !(backfilled && state::work_of(*backfilled) == state::Work::Started);
    if (!is_missed && pipeline.first_failure()) ids.push_back(std::to_string(run.root().group()));
  }
  return ids;
}

}  // namespace dkron::api
