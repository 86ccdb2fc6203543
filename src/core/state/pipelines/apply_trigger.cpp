// Starting a triggered job (trigger.h). The same command removes it from its follow-up row, so a
// leader that does not know the outcome may propose it again.
#include <algorithm>

#include "core/state/backfill/lost_times.h"
#include "core/state/history/rules.h"
#include "core/state/pipelines/rules.h"
#include "core/state/pipelines/steps/done_nodes.h"
#include "core/state/pipelines/steps/missing_values.h"
#include "core/state/pipelines/trigger.h"
#include "core/state/reasons.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/start_run.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

using store::LedgerRow;

// Nullopt if the job is no longer listed.
Result<std::optional<Trigger>> take_trigger(Txn& txn, const store::DependentRunCommand& command) {
  const std::string key = store::keys::follow_up(command.parent_uid(), command.parent_group());
  DK_ASSIGN(auto follow_up, txn.read<store::FollowUp>(key));
  auto& names = *follow_up.mutable_children();
  const auto name = std::ranges::find(names, command.name());
  if (name == names.end()) return std::nullopt;
  names.erase(name);
  names.empty() ? txn.batch().erase(key) : txn.put(key, follow_up);
  return read_trigger(txn.batch(), follow_up, command.name(), model::get_time(command.now()));
}

NewRun triggered_run(const store::DependentRunCommand& command, const Trigger& trigger) {
  NewRun run = new_run(command, trigger.request, store::OpenGroup::DEPENDENT);
  if (trigger.root) *run.row.mutable_root() = *trigger.root;
  if (trigger.request.kind == RunKind::BackfillStep) {
    run.row.set_kind(store::OpenGroup::BACKFILL);
    return run;
  }
  if (trigger.request.kind == RunKind::Queued) {
    run.row.set_kind(store::OpenGroup::LATE);
    model::set_time(run.row.mutable_scheduled_at(), trigger.request.time);
  }
  run.others = others_of(command);
  run.are_nodes_drained = command.is_drained();
  run.why_no_target = command.why_no_target();
  return run;
}

bool is_skipped_as_passed(const StartRequest& request, LedgerRow::Reason reason) {
  return reason == LedgerRow::RESTORED && request.was_passed && !request.is_recalled;
}

Result<void> skip_trigger(Txn& txn, const Trigger& trigger, const std::string& job,
                          LedgerRow::Reason reason) {
  if (!trigger.root) return {};
  DK_TRY(skip_step(txn, *trigger.root, job, reason, trigger.request.now));
  if (!is_skipped_as_passed(trigger.request, reason)) return {};
  // No launch is known, so reports can still show that there was none; see is_unreported().
  const std::string key = step_key(*trigger.root, job);
  DK_ASSIGN(auto step, txn.read<store::PipelineStep>(key));
  if (step.group() != 0 || step.reason() != reason) return {};
  step.clear_finished_at();
  txn.put(key, step);
  return {};
}

// A step that follows a failure still runs if a user marks the failed one as done.
Result<bool> is_needless_after_success(const Pipeline& pipeline, StepId id) {
  const PipelineGraph& graph = pipeline.graph();
  if (graph.follows(id, true) || !graph[id].outside_parent().empty()) return false;
  for (const StepId parent : graph[id].parents()) {
    DK_ASSIGN(const auto step, pipeline.step(parent));
    if (!step.marked_by().empty()) return false;
  }
  return true;
}

// Whether the step's parents no longer allow its trigger. The old servers of a recovery may have
// started one of them again. Version 9 could do so too, and applied the rules of earlier edits.
Result<bool> is_premature(Txn& txn, const Trigger& trigger) {
  constexpr ClusterVersion kReviewedTriggersVersion = 11;
  const StartRequest& request = trigger.request;
  // The start rules skip such a step as one that may have run.
  if (!trigger.pipeline || request.is_recalled || request.is_unreported || request.was_passed)
    return false;
  const Pipeline& pipeline = *trigger.pipeline;
  const StepId id = trigger.step;
  DK_ASSIGN(const auto verdict, judge_start(pipeline, id));
  if (verdict.phase == StepPhase::Triggered || pipeline.graph().is_repeating(id) ||
      pipeline.phase(id) != StepPhase::Triggered)
    return false;
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto step, pipeline.step(id));
  // A backfill that starts at a step ignores the parents of that step.
  if (version < kReviewedTriggersVersion || step.open_runs() != 1 ||
      step.job() == pipeline.run().from_step())
    return false;
  return verdict.phase == StepPhase::NotNeeded ? is_needless_after_success(pipeline, id) : true;
}

// The step then waits for its parents, or gets the outcome that they call for.
Result<Outcome> leave_to_graph(Txn& txn, Trigger* trigger, FoundJob* job) {
  DK_ASSERT(trigger->pipeline.has_value());
  Pipeline& pipeline = *trigger->pipeline;
  DK_TRY(pipeline.put(trigger->step, store::PipelineStep()));
  pipeline.reset(trigger->step, StepPhase::Waiting);
  if (trigger->request.turn_ticket != 0) DK_TRY(give_turns(txn, job->definition, &job->state));
  txn.put_state(job->definition, &job->state);
  DK_TRY(save_and_advance(txn, &pipeline, trigger->request.now));
  return accept_launch(LedgerRow::BLOCKED, 0);
}

// Records a run that does not start now. A run that has its record from the lost servers or for its
// time, or that only returns to the queue, is not reported as skipped.
Result<void> record_unstarted(Txn& txn, const store::DependentRunCommand& command,
                              const Trigger& trigger, const Verdict& verdict, FoundJob* job) {
  auto& [definition, state] = *job;
  const StartRequest& request = trigger.request;
  const LedgerRow::Reason reason = verdict.reason;
  const bool is_queued = verdict.action == Verdict::Action::Queue;
  const bool had_turn = request.turn_ticket != 0;
  const bool is_unreported_step =
      (reason == LedgerRow::FAILOVER && request.kind != RunKind::Queued) ||
      is_skipped_as_passed(request, reason);
  const bool is_reported =
      (!may_have_run(reason) || is_unreported_step) && !(had_turn && is_queued);
  if (!is_queued && !lacks_node(reason)) DK_TRY(skip_trigger(txn, trigger, state.name(), reason));
  const Holder holder =
      reason == LedgerRow::CANCELED ? Holder{"", trigger.root->group()} : verdict.holder;
  DK_ASSIGN(const bool is_child, records_skipped_steps(txn, state));
  // A report could not take a row back.
  const bool has_ledger_row = is_child && !is_unreported_step;
  if (is_reported && (!had_turn || trigger.pipeline) && !is_queued && has_ledger_row)
    DK_TRY(add_skipped_child(txn, Instant::from_unix_nanos(command.group()), command.now(), reason,
                             holder, &state));
  if (is_reported && trigger.pipeline && !is_queued && !has_ledger_row && !lacks_node(reason))
    DK_TRY(record_unstarted_step(txn, trigger.pipeline->run(), skipped_step(state.name(), reason),
                                 request.now));
  if (had_turn) {
    DK_ASSIGN(const bool frees_turn, is_queued ? is_passed_in_queue(txn, definition, state) : true);
    if (frees_turn) DK_TRY(give_turns(txn, definition, &state));
  }
  txn.put_state(definition, &state);
  const Instant due = request.kind == RunKind::Queued ? request.time : Instant();
  if (is_reported) txn.publish(InstantsSkipped{state.uid(), state.name(), reason, 1, due, due});
  return {};
}

}  // namespace

Result<void> open_pipeline_follow_up(Txn& txn, const store::Root& root, store::FollowUp follow_up) {
  DK_ASSIGN(auto counters, txn.read<store::PipelineCounters>(kPipelineCountersKey));
  counters.set_triggers(std::max(counters.triggers() + 1, static_cast<std::int64_t>(txn.index())));
  txn.put(kPipelineCountersKey, counters);
  follow_up.set_uid(root.uid());
  follow_up.set_group(counters.triggers());
  *follow_up.mutable_root() = root;
  txn.put(store::keys::follow_up(follow_up.uid(), follow_up.group()), follow_up);
  txn.publish(FollowUpOpened{std::move(follow_up)});
  return {};
}

Result<Outcome> apply_dependent_run(Txn& txn, const store::DependentRunCommand& command) {
  DK_ASSIGN(auto trigger, take_trigger(txn, command));
  if (!trigger) return refuse(ErrorCode::Conflict, "the dependent job has already been started");
  DK_ASSIGN(auto job, txn.find_job(command.name()));
  if (!job || (trigger->pipeline &&
               !trigger->pipeline->graph().is_job_of(trigger->step, job->definition))) {
    DK_TRY(skip_trigger(txn, *trigger, command.name(), LedgerRow::DELETED));
    return accept_launch(LedgerRow::DISABLED, 0);
  }
  auto& [definition, state] = *job;
  StartRequest& request = trigger->request;
  std::vector<store::PipelineStep> results;  // Of runs that ended before their root was known.
  if (trigger->root) {
    if (state.has_recalled_at()) {
      DK_ASSIGN(results, list_recalled_results(txn.batch(), state.uid(), *trigger->root));
    }
    DK_ASSIGN(request.is_recalled, take_recalled_trigger(txn, *trigger->root, request.now, &state));
  }
  DK_ASSIGN(const bool is_too_early, is_premature(txn, *trigger));
  if (is_too_early) return leave_to_graph(txn, &*trigger, &*job);
  NewRun run = triggered_run(command, *trigger);
  if (trigger->pipeline) {
    DK_ASSIGN(const auto step, trigger->pipeline->step(trigger->step));
    leave_out_done_nodes(*job, step.done_nodes(), &run);
  }
  DK_TRY_RULE(decide_start(txn, definition, &state, &run));
  if (request.kind == RunKind::Queued)
    DK_TRY(review_restart(txn, definition, state, request, &run.verdict));
  const Verdict& verdict = run.verdict;
  // The step of a backfill leaves no trace in the job's ledger.
  const bool is_backfill_step = request.kind == RunKind::BackfillStep && !request.is_recalled;
  if (is_backfill_step && !verdict.starts()) {
    DK_TRY(skip_trigger(txn, *trigger, command.name(), verdict.reason));
    return Outcome{};
  }
  const std::int64_t group = verdict.starts() ? command.group() : 0;
  bool is_restart = false;
  if (request.kind == RunKind::Queued) {
    DK_ASSIGN(const auto row, txn.read<LedgerRow>(store::keys::ledger(state.uid(), request.time)));
    is_restart = row.has_no_start() && (verdict.starts() || lacks_node(verdict.reason));
    DK_TRY(settle_queued(txn, run.row.scheduled_at(), verdict.reason, group, request.now, &state));
  }
  DK_TRY_RULE(start_run(txn, definition, &state, &run));
  if (is_restart) DK_TRY(supersede_lost_run(txn, state.uid(), request.time));
  if (verdict.starts()) {
    txn.put_state(definition, &state);
  } else {
    DK_TRY(record_unstarted(txn, command, *trigger, verdict, &*job));
  }
  for (const store::PipelineStep& result : results)
    DK_TRY(record_reported_step(
        txn, {*trigger->root, state.uid(), result.group(), result.values(), request.now}));
  return is_backfill_step ? Outcome{} : accept_launch(verdict.reason, group);
}

}  // namespace dkron::state
