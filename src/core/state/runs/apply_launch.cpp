// Commands that start runs or record why none was started (spec engine 5.1, 5.2; the launch
// ledger).
//
// A run may be dispatched only after one of these commands has committed: the AttemptOpened Change
// is the permission. Each command is idempotent by its own nature, so a proposer whose outcome is
// unknown may simply propose again.
#include <algorithm>

#include "core/state/cluster/rules.h"
#include "core/state/index/rules.h"
#include "core/state/runs/doubtful_attempts.h"
#include "core/state/runs/manual_work.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/slot_waits.h"
#include "core/state/runs/start_run.h"
#include "core/state/runs/unmet_need.h"
#include "core/state/start/need_status.h"
#include "core/state/start/waiting_times.h"
#include "core/state/subject.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "domain/model/twin_messages.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;
using model::get_time;
using model::set_time;
using store::LedgerRow;

namespace {

Result<void> move_on(Txn& txn, store::JobState* state, const store::Time& last_instant,
                     const store::Time& next, bool has_next) {
  *state->mutable_last_instant() = last_instant;
  state->clear_decided_until();
  if (has_next) return set_next_time(txn, state, next);
  state->clear_next();
  return {};
}

model::Execution running(const store::JobState& state, const store::OpenGroup& group,
                         const store::Target& target) {
  model::Execution execution;
  execution.job_name = state.name();
  execution.started_at = get_time(target.started_at());
  execution.node_name = target.node();
  execution.group = group.group();
  execution.attempt = target.attempt();
  execution.scheduled_at = get_time(group.scheduled_at());
  execution.is_backfill = group.kind() == store::OpenGroup::BACKFILL;
  return execution;
}

void publish_first_dispatch(Txn& txn, AttemptOpened attempt) {
  attempt.is_first_order = true;
  txn.publish(std::move(attempt));
}

// An attempt whose pause is over, or one that its node never got.
bool is_to_begin(const store::Target& target, const store::RetryCommand& command) {
  if (!command.is_move()) {
    return target.phase() == store::Target::RETRY_PENDING &&
           target.attempt() + 1 == command.attempt();
  }
  return target.phase() == store::Target::OPEN && target.attempt() == command.attempt() &&
         !target.has_started_at() && target.canceled_by().empty();
}

// All but the outcome.
store::LedgerRow row_of(LedgerRow::Reason reason, const Holder& holder, const store::Time& instant,
                        const store::Time& now) {
  LedgerRow row;
  *row.mutable_first() = instant;
  *row.mutable_last() = instant;
  *row.mutable_recorded_at() = now;
  row.set_count(1);
  row.set_reason(reason);
  row.set_blocked_by(holder.group);
  row.set_blocked_by_job(holder.job_name);
  return row;
}

// Adds the job's needs to the request. Returns the one that is not met, if any.
Result<std::optional<store::NeedStatus>> ask_needs(Txn& txn, const RunnableJob& job,
                                                   StartRequest* request) {
  if (job.parsed->definition.needs().empty()) return std::nullopt;
  store::NeedStatus unmet;
  DK_TRY(call_hooks(&Hooks::needs_due, txn, job.parsed->definition, request->time, &unmet));
  if (!unmet.has_need()) return std::nullopt;
  const bool may_wait = job.state.waiting_times() < kWaitingTimesLimit;
  request->needs = may_wait ? NeedsState::Unmet : NeedsState::Overdue;
  if (!may_wait) unmet.mutable_need()->clear_max_wait_ns();
  return unmet;
}

void explain_conflict(const Verdict& verdict, Outcome* refusal) {
  if (refusal->code != ErrorCode::Conflict ||
      (verdict.reason != LedgerRow::CONCURRENCY && verdict.reason != LedgerRow::QUEUED))
    return;
  refusal->detail = ErrorDetail::ConflictingRun;
  refusal->message +=
      "; wait for it, or start this one anyway with --respect-concurrency=false "
      "(respect_concurrency=false in the API)";
}

// On the first of the proposed nodes on which the run is not yet; else the target stays where it
// is. A node knows an attempt by its number, and another target of the run may have been there
// before.
Result<void> place_retry(Txn& txn, const store::RetryCommand& command, const Taken& taken,
                         const store::OpenGroup& group, store::Target* target) {
  DK_ASSERT(target->phase() == store::Target::OPEN);
  DK_ASSIGN(const auto drained, read_drained_nodes(txn.batch()));
  for (const RunTarget& other : others_of(command)) {
    const bool is_there = std::any_of(group.targets().begin(), group.targets().end(),
                                      [&other](const auto& t) { return t.node() == other.node; });
    if (is_there || taken.nodes.count(other.node) != 0 || is_drained(drained, other.node)) continue;
    target->set_node(other.node);
    target->set_journal(other.journal);
    break;
  }
  target->set_attempt(command.attempt());
  return skip_used_attempts(txn, group, target);
}

// The retry gets no execution, which could hide the one that a node may yet report. The run counts
// it as lost, so that its work is owed as "may have run".
Result<Outcome> withhold_retry(Txn& txn, const store::RetryCommand& command, FoundJob* job,
                               store::OpenGroup* run, store::Target* target) {
  DK_ASSERT(target->phase() == store::Target::RETRY_PENDING);
  target->set_phase(store::Target::FINAL);
  target->clear_retry_at();
  run->set_lost_attempts(run->lost_attempts() + 1);
  txn.publish(WaitEnded{run->uid(), run->group(), target->node(), is_complete(*run)});
  DK_TRY(set_end_time(txn, get_time(command.now())));
  DK_TRY_RULE(keep_or_complete(txn, job->definition, *run, &job->state));
  return accept_launch(LedgerRow::FAILOVER, command.group());
}

}  // namespace

Result<void> skip_used_attempts(Txn& txn, const store::OpenGroup& group, store::Target* target) {
  for (;; target->set_attempt(target->attempt() + 1)) {
    DK_ASSIGN(auto present, txn.batch().get(keys::execution(group.uid(), group.group(),
                                                            target->node(), target->attempt())));
    if (!present.has_value()) return {};
    target->set_skipped_attempts(target->skipped_attempts() + 1);
  }
}

// What a run is not given has the job's default, and is recorded with it.
void add_defaults(const store::JobDefinition& definition, store::OpenGroup* group) {
  for (const auto& [name, input] : definition.inputs()) {
    if (input.has_default_value() && !group->inputs().env().contains(name))
      (*group->mutable_inputs()->mutable_env())[name] = input.default_value();
  }
}

Result<bool> records_skipped_steps(Txn& txn, const store::JobState& state) {
  if (state.has_next()) return false;
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kUnreportedStepsVersion) return true;
  DK_ASSIGN(const auto job, txn.read<store::JobDefinition>(store::keys::definition(state.name())));
  return !model::parents_of(job).empty();
}

// A child has no due instants; what kept it from running stands under the time of its run, which is
// its number, too, unless the clock has been ahead. Rows follow each other also when the clock was
// set back.
Result<void> add_skipped_child(Txn& txn, Instant time, const store::Time& now,
                               LedgerRow::Reason reason, const Holder& holder,
                               store::JobState* state) {
  time = std::min(time, get_time(now));
  const Instant behind_newest = get_time(state->last_instant()) + nanoseconds(1);
  set_time(state->mutable_last_instant(), std::max(time, behind_newest));
  LedgerRow row = row_of(reason, holder, state->last_instant(), now);
  row.set_outcome(LedgerRow::SKIPPED);
  return add_ledger_row(txn, state, row);
}

Result<Outcome> apply_launch(Txn& txn, const store::LaunchCommand& command) {
  DK_ASSIGN(auto&& found, txn.find_runnable_job(command.uid()));
  if (!found) return refuse(ErrorCode::NotFound, "the job was deleted");
  const store::JobDefinition& definition = found->parsed->definition;
  store::JobState& state = found->state;
  if (definition.schedule_revision() != command.schedule_revision()) {
    return refuse(ErrorCode::Conflict, "the schedule was changed by another request");
  }
  const Instant instant = get_time(command.instant());
  // The state row, not the ledger, prevents a second launch: ledger rows are trimmed.
  if (state.has_last_instant() && instant <= get_time(state.last_instant())) {
    return refuse(ErrorCode::Conflict, "the scheduled time already has an outcome");
  }
  // A proposer with an old view of the job would leave out what lies between.
  if (instant != get_time(state.next()))
    return refuse(ErrorCode::Conflict, "the scheduled time is not the job's next one");
  NewRun run = new_run(command, {RunKind::Scheduled, instant, get_time(command.now())},
                       command.late() ? store::OpenGroup::LATE : store::OpenGroup::SCHEDULED);
  run.request.is_catching_up = command.waits_for_conflicts();
  *run.row.mutable_scheduled_at() = command.instant();
  run.others = others_of(command);
  run.are_nodes_drained = command.is_drained();
  run.why_no_target = command.why_no_target();
  run.job = {found->parsed, &found->parsed->job};
  DK_ASSIGN(const auto unmet, ask_needs(txn, *found, &run.request));
  DK_TRY_RULE(decide_start(txn, definition, &state, &run));
  DK_TRY(move_on(txn, &state, command.instant(), command.next(), command.has_next()));
  DK_TRY_RULE(start_run(txn, definition, &state, &run));

  const LedgerRow::Reason reason = run.verdict.reason;
  LedgerRow row = row_of(reason, run.verdict.holder, command.instant(), command.now());
  if (run.verdict.starts()) {
    row.set_outcome(command.late() ? LedgerRow::LATE : LedgerRow::LAUNCHED);
    if (command.was_paused()) row.set_reason(LedgerRow::PAUSED);
    row.set_group(command.group());
    if (run.waits_for_slot) row.mutable_wait()->set_pool(definition.pool());
  } else {
    row.set_outcome(LedgerRow::SKIPPED);
    if (reason != LedgerRow::AWAITING_NEEDS)
      txn.publish(InstantsSkipped{state.uid(), definition.name(), reason, 1, instant, instant});
  }
  if (unmet && (reason == LedgerRow::AWAITING_NEEDS || reason == LedgerRow::NEEDS_UNMET)) {
    *row.mutable_need() = *unmet;
    row.set_blocked_by_job(unmet->need().job());
    if (reason == LedgerRow::NEEDS_UNMET)
      DK_TRY(report_unmet_need(txn, state, *unmet, instant, run.request.now));
  }
  DK_TRY(add_ledger_row(txn, &state, row));
  txn.put_state(definition, &state);
  return accept_launch(reason, command.group());
}

Result<Outcome> apply_miss(Txn& txn, const store::MissCommand& command) {
  DK_ASSIGN(auto&& found, txn.find_runnable_job(command.uid()));
  if (!found) return refuse(ErrorCode::NotFound, "the job was deleted");
  const store::JobDefinition& definition = found->parsed->definition;
  store::JobState& state = found->state;
  if (definition.schedule_revision() != command.schedule_revision()) {
    return refuse(ErrorCode::Conflict, "the schedule was changed by another request");
  }
  if (state.has_last_instant() && get_time(command.first()) <= get_time(state.last_instant())) {
    return refuse(ErrorCode::Conflict, "the scheduled times already have an outcome");
  }
  if (get_time(command.first()) != get_time(state.next())) {
    return refuse(ErrorCode::Conflict, "the scheduled times are not the job's next ones");
  }
  if (get_time(command.last()) < get_time(command.first()) || command.count() == 0) {
    return refuse(ErrorCode::InvalidArgument, "the range of missed times is empty");
  }
  LedgerRow row;
  row.set_outcome(LedgerRow::MISSED);
  const bool is_expired = is_spent(definition, state) ||
                          (definition.has_expires_at() &&
                           get_time(command.first()) > get_time(definition.expires_at()));
  row.set_reason(is_expired ? LedgerRow::EXPIRED : command.reason());
  *row.mutable_first() = command.first();
  *row.mutable_last() = command.last();
  *row.mutable_recorded_at() = command.now();
  row.set_count(command.count());
  row.set_count_is_minimum(command.count_is_minimum());
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  const bool may_extend =
      version < 9 || row.reason() != LedgerRow::OVERLOAD ||
      (state.has_last_missed() && get_time(state.last_missed()) == get_time(state.last_instant()));
  DK_TRY(move_on(txn, &state, command.last(), command.next(), command.has_next()));
  DK_TRY(add_ledger_row(txn, &state, row, may_extend));
  txn.publish(InstantsSkipped{state.uid(), definition.name(), row.reason(), row.count(),
                              get_time(row.first()), get_time(row.last())});
  txn.put_state(definition, &state);
  return Outcome{};
}

Result<Outcome> apply_manual_run(Txn& txn, const store::ManualRunCommand& command) {
  DK_ASSIGN(auto found, txn.find_job(command.name()));
  if (!found) return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  auto& [definition, state] = *found;
  const Instant time = Instant::from_unix_nanos(command.group());
  const Instant now = command.has_now() ? get_time(command.now()) : time;
  NewRun run = new_run(command, {RunKind::Manual, time, now}, store::OpenGroup::MANUAL);
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  const bool has_safe_defaults = version >= kSafeDefaultsVersion;
  run.request.ignores_rivals =
      !command.respect_concurrency() && !(command.has_default_concurrency() && has_safe_defaults);
  run.others = others_of(command);
  if (command.has_inputs()) *run.row.mutable_inputs() = command.inputs();
  run.row.set_repeats(command.repeats());
  if (command.has_scheduled_at()) *run.row.mutable_scheduled_at() = command.scheduled_at();
  if (has_safe_defaults) {
    DK_ASSIGN(const std::int64_t work, find_manual_work(txn.batch(), definition, command));
    run.row.set_manual_work(work);
  }
  // A run that its nodes have reported has already started.
  Outcome refusal;
  if (!command.is_recalled()) {
    DK_ASSIGN(refusal, decide_start(txn, definition, &state, &run));
  }
  if (has_safe_defaults) explain_conflict(run.verdict, &refusal);
  if (refusal.code != ErrorCode::Ok) return refusal;
  if (!command.repeats().empty())
    DK_TRY(call_hooks(&Hooks::replay_requested, txn, *found, command, &refusal));
  if (refusal.code != ErrorCode::Ok) return refusal;
  if (run.targets.empty()) return refuse_without_target(txn, command.name());
  DK_TRY_RULE(start_run(txn, definition, &state, &run));
  txn.put_state(definition, &state);
  return accept_launch(LedgerRow::NONE, command.group());
}

Result<Outcome> apply_retry(Txn& txn, const store::RetryCommand& command) {
  const std::string group_key = keys::group(command.uid(), command.group());
  DK_ASSIGN(auto group, txn.find<store::OpenGroup>(group_key));
  if (!group) return refuse(ErrorCode::NotFound, "the run has already finished");
  DK_ASSIGN(auto found, txn.find_job(command.uid()));
  if (!found) return refuse(ErrorCode::NotFound, "the job was deleted");
  auto& [definition, state] = *found;
  StartRequest request{RunKind::Retry, get_time(command.now()), get_time(command.now())};
  auto& targets = *group->mutable_targets();
  const auto pending = std::ranges::find(targets, command.node(), &store::Target::node);
  if (pending != targets.end() && !command.is_move() && is_to_begin(*pending, command)) {
    request.open_run = &*group;
    request.target = &*pending;
    DK_ASSIGN(request.startable_at,
              find_retry_chance(txn.batch(), definition, *group, *pending, request.now));
  }
  DK_ASSIGN(const auto facts, read_start_facts(txn.batch(), definition, state, request));
  const Verdict verdict = may_start(facts, request);
  if (verdict.action == Verdict::Action::Skip)
    return withhold_retry(txn, command, &*found, &*group, &*pending);
  if (!verdict.starts()) return refusal_of(verdict, request.kind, state);
  const bool awaits_node =
      command.is_move() && command.others().empty() && facts.version >= kNodeWindowVersion;
  for (int index = 0; index < group->targets_size(); ++index) {
    store::Target& target = *group->mutable_targets(index);
    if (target.node() != command.node()) continue;
    if (!is_to_begin(target, command)) break;
    target.set_phase(store::Target::OPEN);
    target.set_journal(command.journal());
    target.clear_started_at();
    target.clear_retry_at();
    DK_TRY(place_retry(txn, command, facts.rivals.taken, *group, &target));
    if (command.is_move()) {
      if (target.node() == command.node() && !awaits_node)
        return refuse(ErrorCode::Conflict, "no other node is available");
      txn.publish(AttemptMoved{command.uid(), command.group(), command.node(), command.attempt()});
    }
    DK_ASSIGN(const std::uint64_t fence, next_fence(txn, &state));
    target.set_fence(fence);
    bool must_wait = false;
    DK_TRY(call_hooks(&Hooks::run_retrying, txn, definition, &*group, &must_wait));
    // A run that a recovery has recalled was opened without the flag.
    group->set_gets_pipeline_time(facts.version >= kSafeDefaultsVersion &&
                                  group->step().has_scheduled_at() && !group->has_scheduled_at());
    target.clear_pool();
    DK_ASSIGN(const bool waits,
              needs_slot(txn, definition, command.has_limited_node() || awaits_node || must_wait));
    if (waits) {
      const Instant admitted_at = admission_time(*group, target);
      set_time(target.mutable_admitted_at(), admitted_at);
      begin_wait(definition, get_time(command.now()), &target);
    }
    if (awaits_node) DK_TRY(undo_admission(txn, &*group, &target));
    txn.put(group_key, *group);
    txn.put_state(definition, &state);
    if (waits) {
      DK_TRY(publish_waiting(txn, definition, state, *group, target.node()));
    } else {
      auto job = std::make_shared<const model::Job>(model::to_job(definition, state));
      publish_first_dispatch(txn,
                             attempt_of(std::move(job), *group, index, model::get_inputs(*group)));
    }
    return accept_launch(LedgerRow::NONE, command.group());
  }
  return refuse(ErrorCode::Conflict, "the retry has already been started");
}

Result<Outcome> apply_started(Txn& txn, const store::StartedCommand& command) {
  DK_ASSIGN(const auto group, txn.open_groups().edit(command.uid(), command.group()));
  if (!group) return refuse(ErrorCode::NotFound, "the run has already finished");
  DK_ASSIGN(auto state, txn.find<store::JobState>(keys::state(command.uid())));
  if (!state) return refuse(ErrorCode::NotFound, "the job was deleted");
  for (store::Target& target : *group->mutable_targets()) {
    const bool meant = target.node() == command.node() && target.attempt() == command.attempt() &&
                       target.phase() == store::Target::OPEN;
    if (!meant) continue;
    // The leader may report a start twice: at once, and when the run has lasted a while.
    if (target.has_started_at() && get_time(target.started_at()) == get_time(command.started_at()))
      return Outcome{};
    *target.mutable_started_at() = command.started_at();
    txn.open_groups().put(*group);
    txn.publish(AttemptStarted{command.uid(), running(*state, *group, target)});
    return Outcome{};
  }
  return refuse(ErrorCode::Conflict, "the attempt has already finished");
}

Result<Outcome> apply_too_long(Txn& txn, const store::TooLongCommand& command) {
  const std::string group_key = keys::group(command.uid(), command.group());
  DK_ASSIGN(auto group, txn.find<store::OpenGroup>(group_key));
  DK_ASSIGN(auto state, txn.find<store::JobState>(keys::state(command.uid())));
  if (!group || !state) return refuse(ErrorCode::NotFound, "the run has already finished");
  for (store::Target& target : *group->mutable_targets()) {
    if (target.node() != command.node() || target.phase() == store::Target::FINAL ||
        target.is_too_long())
      continue;
    target.set_is_too_long(true);
    txn.put(group_key, *group);
    txn.publish(RunTooLong{command.uid(), running(*state, *group, target)});
    return Outcome{};
  }
  return refuse(ErrorCode::Conflict,
                "the run has finished on that node, or was already reported as running too long");
}

}  // namespace dkron::state
