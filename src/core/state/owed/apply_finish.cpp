// Finishing the times that users have asked for, one of a job at a time.
//
// The rule plans again, so the leader may propose a command twice, and nothing that has succeeded
// meanwhile is repeated.
#include <utility>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/backfill/rules.h"
#include "core/state/owed/finish_plan.h"
#include "core/state/owed/rules.h"
#include "core/state/pipelines/rules.h"
#include "core/state/pipelines/steps/done_nodes.h"
#include "core/state/runs/start_run.h"
#include "core/state/start/need_status.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

// A very long range must not grow the records of backfilled times without a bound.
constexpr std::uint64_t kFinishedTimesPerTrim = 1'000;

Result<Outcome> resume_owed(Txn& txn, const store::FinishOwedCommand& command,
                            const OwedEntry& entry, const FinishPlan& plan) {
  store::ResumePipelineCommand resume;
  *resume.mutable_root() = pipeline_root(command.uid(), entry.pipeline_run());
  DK_ASSIGN(auto run, txn.read<store::PipelineRun>(pipeline_key(resume.root())));
  // Regular runs then queue behind it. An active run has been counted without the flag.
  if (!run.is_active()) run.set_finishes_owed(true);
  txn.put(pipeline_key(resume.root()), run);
  resume.mutable_jobs()->Add(plan.resumed.begin(), plan.resumed.end());
  *resume.mutable_request() = plan.request;
  resume.set_revision(run.revision());
  *resume.mutable_now() = command.now();
  resume.set_by(entry.requested_by());
  return apply_resume_pipeline(txn, resume);
}

Result<Outcome> continue_owed(Txn& txn, const store::FinishOwedCommand& command,
                              const store::JobDefinition& definition, const OwedEntry& entry) {
  DK_ASSIGN(const auto rival,
            find_pipeline(txn.batch(), pipeline_root(command.uid(), command.group())));
  if (rival) return refuse(ErrorCode::Conflict, "a pipeline run with that ID exists");
  store::PipelineStep root;
  root.set_group(entry.root_success().run());
  *root.mutable_values() = entry.root_success().values();
  DK_TRY(begin_pipeline_after_root(txn, definition, command.group(),
                                   Instant::from_unix_nanos(command.time()), std::move(root)));
  return Outcome{};
}

// It waits for what a backfill waits for, and is otherwise a manual run like the first one.
Result<Outcome> launch_manual_work(Txn& txn, const store::FinishOwedCommand& command, FoundJob job,
                                   const OwedEntry& entry) {
  const Instant now = model::get_time(command.now());
  NewRun launch = new_run(command, {RunKind::Backfill, now, now}, store::OpenGroup::MANUAL);
  launch.row.set_manual_work(entry.last());
  if (entry.has_inputs()) *launch.row.mutable_inputs() = entry.inputs();
  if (spares_nodes(job.state, entry)) leave_out_done_nodes(job, entry.done_nodes(), &launch);
  DK_TRY_RULE(decide_start(txn, job.definition, &job.state, &launch));
  DK_ASSERT(launch.verdict.starts());  // This kind of run waits, or is refused.
  DK_TRY_RULE(start_run(txn, job.definition, &job.state, &launch));
  txn.put_state(job.definition, &job.state);
  return Outcome{};
}

Result<Outcome> launch_owed(Txn& txn, const store::FinishOwedCommand& command, FoundJob job,
                            const OwedEntry& entry) {
  const Instant now = model::get_time(command.now());
  NewRun launch = new_run(command, {RunKind::Backfill, now, now}, store::OpenGroup::BACKFILL);
  store::Time time;
  model::set_time(&time, Instant::from_unix_nanos(command.time()));
  *launch.row.mutable_scheduled_at() = time;
  launch.row.set_finishes_owed(true);
  if (spares_nodes(job.state, entry)) leave_out_done_nodes(job, entry.done_nodes(), &launch);
  if (entry.has_inputs()) *launch.row.mutable_inputs() = entry.inputs();
  DK_ASSIGN(const auto earlier,
            find_pipeline(txn.batch(), pipeline_root(command.uid(), entry.pipeline_run())));
  if (earlier && earlier->has_inputs()) *launch.row.mutable_inputs() = earlier->inputs();
  if (entry.is_root_only() && !job.state.dependent_jobs().empty()) {
    launch.row.mutable_step()->set_is_detached(true);
    *launch.row.mutable_step()->mutable_scheduled_at() = time;
  }
  DK_TRY_RULE(decide_start(txn, job.definition, &job.state, &launch));
  DK_ASSERT(launch.verdict.starts());  // This kind of run waits, or is refused.
  DK_TRY_RULE(start_run(txn, job.definition, &job.state, &launch));
  DK_TRY(record_backfill_launch(txn, command.uid(), time, command.group(), true));
  txn.put_state(job.definition, &job.state);
  return Outcome{};
}

}  // namespace

Result<Outcome> apply_finish_owed(Txn& txn, const store::FinishOwedCommand& command) {
  DK_ASSIGN(auto list, OwedList::open(txn, command.uid()));
  if (!list) return refuse(ErrorCode::NotFound, "the job was deleted");
  const FoundJob& job = list->job();
  DK_ASSIGN(const auto requested, find_requested(txn.batch(), job.state));
  if (!requested || time_to_finish(*requested) != command.time())
    return refuse(ErrorCode::Conflict, "this is not the next time to finish");
  const Instant now = model::get_time(command.now());
  DK_ASSIGN(const auto running, TimesInProgress::read(txn.batch(), job.state));
  DK_ASSIGN(const auto plan, plan_finish(txn.batch(), job, running, *requested, now));
  using Action = FinishPlan::Action;
  // What was launched has ended without a word about this time. Launching it again could not end.
  const bool is_spent = requested->progress() == OwedEntry::LAUNCHED;
  if (plan.action == Action::InProgress || (plan.action == Action::Wait && !is_spent))
    return refuse(ErrorCode::Unavailable, "the time has to wait");
  NeedsVerdict needs;
  const bool is_manual = requested->kind() == OwedEntry::MANUAL;
  if (plan.action == Action::Launch && !is_spent && !is_manual && !job.definition.needs().empty()) {
    if (command.job_revision() != job.definition.revision())
      return refuse(ErrorCode::Conflict, "the job was changed by another request");
    needs = weigh_needs(command.needs(), model::get_time(requested->requested_at()), now);
    if (needs.state == NeedsState::Unmet) return refuse(ErrorCode::Unavailable, "a need is unmet");
  }
  if (requested->count() % kFinishedTimesPerTrim == 0)
    DK_TRY(make_room_for_backfill(txn, command.uid(), kBackfillTimesLimit));
  DK_ASSIGN(auto taken, list->take(requested->kind(), command.time(), command.time()));
  DK_ASSERT(taken.size() == 1);
  OwedEntry& entry = taken.front();
  const bool gives_up =
      is_spent || plan.action == Action::Blocked || needs.state != NeedsState::Met;
  entry.set_progress(gives_up ? OwedEntry::IDLE : OwedEntry::LAUNCHED);
  if (needs.state == NeedsState::Overdue) {
    entry.set_cause(OwedEntry::MISSED);
    entry.set_reason(store::LedgerRow::NEEDS_UNMET);
    entry.set_blocked_by_job(needs.unmet.need().job());
  }
  DK_TRY(list->put(entry));
  list->edit_state().mutable_owed()->set_requested_from(owed_position(entry.kind(), entry.last()));
  DK_TRY(list->save());
  if (gives_up) return Outcome{};
  if (plan.action == Action::Resume) return resume_owed(txn, command, entry, plan);
  if (plan.action == Action::Launch && is_manual)
    return launch_manual_work(txn, command, job, entry);
  if (plan.action == Action::Launch && !entry.from_step().empty()) {
    DK_TRY(finish_time_from_step(txn, job.definition, command.group(),
                                 Instant::from_unix_nanos(command.time()), entry.from_step()));
    return Outcome{};
  }
  if (plan.action == Action::Launch) return launch_owed(txn, command, job, entry);
  return continue_owed(txn, command, job.definition, entry);
}

}  // namespace dkron::state
