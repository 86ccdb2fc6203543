#include "roles/api/attention/job_advice.h"

#include <algorithm>
#include <utility>

#include "backfill.pb.h"
#include "core/runner/deadlines/deadline_list.h"
#include "core/state/owed/hung_runs.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/pipelines/resume_plan.h"
#include "core/state/reasons.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/execution_cause.h"
#include "domain/model/rows.h"
#include "roles/api/attention/due_times.h"
#include "roles/api/history/pipeline_view.h"

namespace dkron::api {
namespace {

std::string job_command(std::string_view verb, const store::JobState& job) {
  return "`dkron job " + std::string(verb) + " " + job.name() + "`";
}

JobAdvice with_resume(JobAdvice advice, const store::JobState& job, std::int64_t pipeline_run) {
  advice.action = "resume";
  advice.next_step = "Fix the cause, then run `dkron pipeline resume " + job.name() + " " +
                     std::to_string(pipeline_run) + "`";
  advice.pipeline_run = pipeline_run;
  if (advice.time.is_zero()) advice.time = Instant::from_unix_nanos(pipeline_run);
  return advice;
}

void add_consent(const std::string& job, JobAdvice* advice) {
  advice->needs_consent = true;
  advice->next_step =
      "Check whether the work was done. If it was not, run `dkron pipeline resume " + job + " " +
      std::to_string(advice->pipeline_run) + " --include-may-have-run`";
}

Result<void> doubt_resume(const store::Reader& reader, const std::string& job, JobAdvice* advice) {
  if (advice->action != "resume") return {};
  // Finding the run of a step is slow.
  DK_ASSIGN(const Instant lost_until, state::find_lost_history_end(reader));
  if (Instant::from_unix_nanos(advice->pipeline_run) > lost_until) return {};
  const auto run = require_pipeline_run(reader, job, std::to_string(advice->pipeline_run));
  DK_ASSIGN(const bool is_doubtful, run ? state::may_have_been_finished(reader, *run) : false);
  DK_ASSIGN(const auto plan,
            run ? state::plan_resume(reader, *run, lost_until) : state::ResumePlan());
  if (is_doubtful) advice->cause += "; it may have been finished before the restore or recovery";
  if (plan.jobs.empty() && !plan.uncertain.empty()) {
    add_consent(job, advice);
  } else if (is_doubtful && !advice->needs_consent) {
    advice->next_step = "Check whether the work was done. If it was not: " + advice->next_step;
  }
  return {};
}

// Since its last success, which is what a successful catch-up would hide.
Result<Instant> find_first_missed_time(const store::Reader& reader, const store::JobState& job) {
  Instant first = model::get_time(job.last_missed());
  DK_TRY(state::scan_prefix<store::LedgerRow>(
      reader, store::keys::ledger_of(job.uid()),
      [&](std::string_view, const store::LedgerRow& row) {
        if (model::get_time(row.last()) < model::get_time(job.last_success())) return false;
        if (row.group() == 0) first = std::min(first, model::get_time(row.first()));
        return true;
      }));
  return first;
}

Result<JobAdvice> advise_on_hung_run(const JobAdviser::Context& context,
                                     const state::FoundJob& job) {
  JobAdvice advice{"a run has hung", "inspect", "See " + job_command("status", job.state)};
  DK_ASSIGN(const auto review, state::review_runs(context.reader, job, context.now));
  if (!review.hung) return advice;
  const state::BlockingRun& run = *review.hung;
  if (!auth::may(context.caller, auth::Capability::Read, run.job)) {
    advice.cause = "it waits for a hung run of another job with its concurrency_key";
    advice.next_step = "Ask the cluster's operator";
    return advice;
  }
  const std::string id = std::to_string(run.id);
  advice.time = Instant::from_unix_nanos(run.id);
  if (run.uid == job.state.uid()) {
    advice.run = run.id;
    advice.cause = "run " + id + " seems to hang, and later runs have started";
  } else {
    advice.cause = "it waits for run " + id + " of job " + run.job + ", which seems to hang";
  }
  advice.next_step = "See `dkron job status " + run.job +
                     "`. If the run is stuck, run `dkron job cancel " + run.job + " " + id + "`";
  return advice;
}

}  // namespace

bool JobAdviser::is_shown(const std::string& job) const {
  return auth::may(context_.caller, auth::Capability::Read, job);
}

Result<JobAdvice> JobAdviser::advise(const state::FoundJob& job, Trouble trouble) {
  DK_ASSIGN(JobAdvice advice, advise_unheld(job, trouble));
  DK_TRY(doubt_resume(context_.reader, job.state.name(), &advice));
  const bool is_edited = model::get_time(job.definition.changed_at()) > advice.time;
  if (trouble == Trouble::Failing && is_edited &&
      (advice.action == "edit" || advice.action == "run")) {
    advice.action = "run";
    advice.next_step = "It has been edited since; try it with " + job_command("run", job.state);
  }
  if (job.state.has_hold() && advice.action != "edit") {
    advice.cause += "; " + job.state.hold().by() + " has put it on hold";
    advice.action = "release";
    advice.next_step = "When it may run again, run " + job_command("release", job.state);
  } else if (advice.action == "run" && job.state.open_groups() > 0) {
    advice.action = "inspect";
    advice.next_step = "Another run is in progress; see " + job_command("status", job.state);
  }
  return advice;
}

Result<JobAdvice> JobAdviser::advise_unheld(const state::FoundJob& job, Trouble trouble) {
  const store::JobState& state = job.state;
  switch (trouble) {
    case Trouble::AutoDisabled: {
      DK_ASSIGN(const auto failure, on_failure(state));
      return JobAdvice{state.disabled_reason() + (failure.run == 0 ? "" : ": " + failure.cause),
                       "enable", "Fix the cause, then run " + job_command("enable", state),
                       failure.time, failure.run};
    }
    case Trouble::DeadlineMissed:
    case Trouble::DeadlineAtRisk: return on_deadline(state);
    case Trouble::Failing: return on_failure(state);
    case Trouble::PipelineFailed: return on_failed_pipeline(state);
    case Trouble::Blocked: return on_blocked(job);
    case Trouble::Overdue:
      return JobAdvice{"no success within " +
                           format_duration(Duration(job.definition.expect_success_within_ns())),
                       "inspect", "See why with " + job_command("explain", state),
                       model::get_time(state.last_success())};
    case Trouble::NoNode:
      return JobAdvice{"no node has been able to run it for over a minute", "inspect",
                       "Start or undrain a node that can run it, and the run starts automatically; "
                       "see " +
                           job_command("status", state)};
    case Trouble::Late: return on_delay(state);
    case Trouble::Missed: return on_missed_time(job);
    case Trouble::Hung: return advise_on_hung_run(context_, job);
    case Trouble::DropsSetting:
      return JobAdvice{job.definition.dropped_setting(), "edit",
                       "Correct it with " + job_command("edit", state)};
    case Trouble::Owed: break;
  }
  return JobAdvice{"a scheduled time is still undone", "finish",
                   "See `dkron owed " + state.name() + "`"};
}

Result<JobAdvice> JobAdviser::on_failure(const store::JobState& job) {
  JobAdvice advice{"its last run failed", "run",
                   "Fix the cause, then run " + job_command("run", job),
                   model::get_time(job.last_error())};
  DK_ASSIGN(const auto attempt, causes_.find_deciding_attempt(job.uid(), job.status_group()));
  if (!attempt) return advice;
  advice.run = attempt->group();
  DK_ASSIGN(auto cause, causes_.of_attempt(job.uid(), *attempt));
  if (!cause.empty()) advice.cause = std::move(cause);
  if (job.status() == "partially_failed" && !attempt->lost() && !attempt->node().empty())
    advice.cause.insert(0, "on " + attempt->node() + ": ");
  if (attempt->lost()) {
    advice.action = "inspect";
    advice.next_step = "Check on " + attempt->node() + " whether it did its work";
    return advice;
  }
  if (attempt->root_uid() != 0) {
    const auto id = attempt->root_group() != 0 ? attempt->root_group() : attempt->group();
    DK_ASSIGN(
        const auto run,
        state::find_message<store::PipelineRun>(
            context_.reader, state::pipeline_key(state::pipeline_root(attempt->root_uid(), id))));
    if (run && run->graph_id() != 0 && state::has_succeeded(*run)) {
      advice.action = "inspect";
      advice.next_step =
          "Fix the cause before it is needed again; its pipeline run has since succeeded";
      return advice;
    }
    if (run && run->superseded_by() == 0) return with_resume(std::move(advice), job, id);
    if (run) {
      advice.action = "inspect";
      advice.next_step = "A later pipeline run has taken over its time; see `dkron pipeline show " +
                         job.name() + " " + std::to_string(run->superseded_by()) + "`";
      return advice;
    }
  }
  const model::Execution execution = model::to_execution(*attempt, advice.cause);
  if (!model::found_no_node(execution)) {
    // A manual run would get neither its scheduled time nor its values.
    if (!attempt->repeats().empty() || attempt->step().has_scheduled_at()) {
      advice.action = "inspect";
      advice.next_step =
          "Fix the cause, then run `dkron job replay " + job.name() + " " + execution.id() + "`";
    }
    return advice;
  }
  DK_ASSIGN(const auto row, state::find_outcome(context_.reader, job.uid(),
                                                model::get_time(attempt->scheduled_at())));
  if (row && row->reason() == store::LedgerRow::DRAINED) {
    advice.next_step =
        "Run `dkron node undrain` for a node that can run it, and then " + job_command("run", job);
  } else {
    advice.action = "edit";
    advice.next_step =
        "Start a node that can run it, or correct it with " + job_command("edit", job);
  }
  return advice;
}

Result<JobAdvice> JobAdviser::on_failed_pipeline(const store::JobState& root) {
  const std::string& name = root.pipelines().failed_step();
  const std::int64_t id = root.pipelines().failed_run();
  JobAdvice advice{"the pipeline failed at " + (is_shown(name) ? name : "(hidden)"), {}, {}};
  DK_ASSIGN(const auto step,
            state::read_message<store::PipelineStep>(
                context_.reader, state::step_key(state::pipeline_root(root.uid(), id), name)));
  if (is_shown(name)) {
    DK_ASSIGN(auto cause, causes_.of_finished_run(step.uid(), step.group()));
    if (cause.empty()) cause = state::reason_name(step.reason());
    if (!cause.empty()) advice.cause += ": " + cause;
  }
  advice = with_resume(std::move(advice), root, id);
  if (state::may_have_run(step)) add_consent(root.name(), &advice);
  DK_ASSIGN(const auto job, state::find_job_rows(context_.reader, name));
  if (job && job->definition.disabled() && is_shown(name))
    advice.next_step = "If that step is needed, run " + job_command("enable", job->state) +
                       ", and then `dkron pipeline resume " + root.name() + " " +
                       std::to_string(id) + "`";
  if (job && state::has_trait(step.reason(), state::kOutsidePeriod) && is_shown(name))
    advice.next_step = "If that step is needed, change its starts_at or expires_at with " +
                       job_command("edit", job->state) +
                       ", and then resume the runs that `dkron pipeline list " + root.name() +
                       "` shows as failed";
  if (!job && is_shown(name))
    advice.next_step = "To go on without that step, run `dkron pipeline mark " + name + " " +
                       std::to_string(id) + " --pipeline " + root.name() +
                       " --done --reason deleted`";
  return advice;
}

Result<JobAdvice> JobAdviser::on_blocked(const state::FoundJob& job) const {
  const std::string& name = job.state.blocked_by();
  const std::int64_t id = job.state.blocked_run();
  JobAdvice advice{
      "step " + (is_shown(name) ? name : "(hidden)") + " failed or did not run", {}, {}};
  DK_ASSIGN(const auto above, state::find_job_rows(context_.reader, name));
  const std::uint64_t uid = above ? above->state.uid() : 0;
  DK_ASSIGN(const auto run, state::find_pipeline(context_.reader, state::pipeline_root(uid, id)));
  if (run || !above || !model::parents_of(above->definition).empty()) {
    advice = with_resume(std::move(advice), job.state, id);
    if (is_shown(name) && above) return advice;
    // A resume would start a hidden step again, and cannot start a deleted one.
    advice.action = "inspect";
    advice.next_step =
        is_shown(name) ? "That step was deleted; follow the next step of the pipeline's first job"
                       : "Ask the owner of its pipeline";
    return advice;
  }
  // The root has missed that time, so there is no pipeline run to resume.
  advice.time = Instant::from_unix_nanos(id);
  advice.action = "inspect";
  advice.lacks_pipeline_run = true;
  DK_ASSIGN(const auto root_run, state::read_message<store::BackfilledRun>(
                                     context_.reader, store::keys::backfilled(uid, advice.time)));
  const std::string time = format_rfc3339(advice.time);
  const std::string backfill =
      "Run `dkron job backfill " + name + " --from " + time + " --to " + time;
  if (!is_shown(name)) {
    advice.next_step = "Ask the owner of its pipeline";
  } else if (root_run.result() != "success") {
    advice.next_step = backfill + " --missed-only --include-dependents`";
  } else if (model::parents_of(job.definition) == std::vector{name}) {
    advice.next_step = backfill + " --from-step " + job.state.name() + "`. Any values that " +
                       name + " gave for that time were not kept";
  } else {
    advice.next_step = "Follow the next step of the job above it";
  }
  return advice;
}

Result<JobAdvice> JobAdviser::on_deadline(const store::JobState& job) {
  runner::DurationHistory history;
  runner::Forecaster forecaster(context_.reader, {context_.now, TimeZone::local()}, history);
  DK_ASSIGN(auto review, runner::review_deadlines(forecaster, job.uid(), {.includes_next = true}));
  JobAdvice advice{"its work is not done", "inspect", "See " + job_command("status", job)};
  const auto view = std::ranges::min_element(review.views, {}, &runner::DeadlineView::status);
  if (view == review.views.end() || !view->is_in_danger()) return advice;
  runner::hide_jobs([this](const std::string& name) { return is_shown(name); }, &*view);
  if (std::string cause = runner::describe_cause(*view); !cause.empty())
    advice.cause = std::move(cause);
  if (view->is_stopped && view->has_pipeline_run) {
    advice = with_resume(std::move(advice), job, view->root_run);
  } else if (view->is_lost_in_gap && is_shown(view->root)) {
    advice.next_step = runner::advise_on_lost_time(*view);
  } else if (view->is_stopped && !view->awaits_needs && is_shown(view->root)) {
    advice.next_step =
        "If the work is still to be done, run `" + runner::repair_command(*view) + "`";
  }
  advice.time = view->finish_by;
  DK_ASSIGN(const auto root, state::find_job_rows(context_.reader, view->root));
  if (!root || !view->is_stopped || view->is_lost_in_gap || !is_shown(view->root)) return advice;
  DK_ASSIGN(const auto entry, state::find_owed_around(context_.reader, root->state.uid(),
                                                      view->scheduled_at.unix_nanos()));
  if (entry) advice.owing_root = root->state.uid();
  return advice;
}

Result<JobAdvice> JobAdviser::on_delay(const store::JobState& job) {
  const Instant time = model::get_time(job.next());
  if (context_.leader == Leader::Missing)
    return JobAdvice{"waiting for a leader", "inspect", "Bring the cluster back first", time};
  if (context_.leader == Leader::Unknown)
    return JobAdvice{"waiting for a leader, unless this server is only cut off from it", "inspect",
                     "Check the other servers first", time};
  DK_ASSIGN(const auto due, find_due_times(context_.reader, job.uid(), context_.now));
  DK_ASSIGN(auto cause, due ? causes_.of_wait(*due) : std::string("it is being launched"));
  const bool lacks_node = due && due->reason() == store::LedgerRow::NO_TARGET;
  return JobAdvice{
      std::move(cause), "inspect",
      lacks_node ? "Start a node that can run it" : "See " + job_command("status", job), time};
}

Result<JobAdvice> JobAdviser::on_missed_time(const state::FoundJob& job) const {
  const Instant time = model::get_time(job.state.last_missed());
  DK_ASSIGN(const auto row, state::find_outcome(context_.reader, job.state.uid(), time));
  JobAdvice advice{"a scheduled time did not run", "catch_up", {}, time};
  DK_ASSIGN(const Instant first, find_first_missed_time(context_.reader, job.state));
  // By default, a catch-up looks back one day.
  if (context_.now - first > hours(23)) advice.since = first.floor_seconds();
  advice.next_step = "Run `dkron catch-up " + job.state.name() +
                     (advice.since.is_zero() ? "" : " --since " + format_rfc3339(advice.since)) +
                     (job.state.dependent_jobs().empty() ? "`" : " --include-dependents`");
  if (!model::parents_of(job.definition).empty()) {
    advice.action = "inspect";
    advice.next_step = "See why with " + job_command("explain", job.state);
  }
  if (!row || row->reason() == store::LedgerRow::NONE) return advice;
  if (const PastOutage* outage = context_.outages.blame(time, time, row->reason())) {
    advice.cause = "it was due in " + outage->text();
  } else {
    advice.cause += " (" + std::string(state::reason_name(row->reason())) + ")";
  }
  return advice;
}

}  // namespace dkron::api
