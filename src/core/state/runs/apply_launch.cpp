// Commands that start runs or record why none was started (spec engine 5.1, 5.2; the launch
// ledger).
//
// A run may be dispatched only after one of these commands has committed: the AttemptOpened Change
// is the permission. Each command is idempotent by its own nature, so a proposer whose outcome is
// unknown may simply propose again.
#include <algorithm>
#include <optional>

#include "core/state/backfill/rules.h"
#include "core/state/cluster/rules.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/jobs/hold.h"
#include "core/state/pipelines/rules.h"
#include "core/state/pools/rules.h"
#include "core/state/runs/rules.h"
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

store::LaunchAnswer launch_answer(LedgerRow::Reason reason, std::int64_t group) {
  store::LaunchAnswer answer;
  answer.set_launched(reason == LedgerRow::NONE);
  answer.set_reason(reason);
  answer.set_group(group);
  return answer;
}

bool lacks_node(LedgerRow::Reason reason) {
  return reason == LedgerRow::NO_TARGET || reason == LedgerRow::DRAINED;
}

void move_on(store::JobState* state, const store::Time& last_instant, const store::Time& next,
             bool has_next) {
  *state->mutable_last_instant() = last_instant;
  if (has_next) {
    *state->mutable_next() = next;
  } else {
    state->clear_next();
  }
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
store::LedgerRow row_of(const Admission& admission, const store::Time& instant,
                        const store::Time& now) {
  LedgerRow row;
  *row.mutable_first() = instant;
  *row.mutable_last() = instant;
  *row.mutable_recorded_at() = now;
  row.set_count(1);
  row.set_reason(admission.reason);
  row.set_blocked_by(admission.holder.group);
  row.set_blocked_by_job(admission.holder.job_name);
  return row;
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

// A child has no due instants; what kept it from running stands under the time of its run, which is
// its number, too, unless the clock has been ahead. Rows follow each other also when the clock was
// set back.
Result<void> add_skipped_child(Txn& txn, Instant time, const store::Time& now,
                               const Admission& admission, store::JobState* state) {
  time = std::min(time, get_time(now));
  const Instant behind_newest = get_time(state->last_instant()) + nanoseconds(1);
  set_time(state->mutable_last_instant(), std::max(time, behind_newest));
  LedgerRow row = row_of(admission, state->last_instant(), now);
  row.set_outcome(LedgerRow::SKIPPED);
  return add_ledger_row(txn, state, row);
}

Result<Outcome> apply_launch(Txn& txn, const store::LaunchCommand& command) {
  DK_ASSIGN(auto found, txn.find_runnable_job(command.uid()));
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
  DK_ASSIGN(const auto gate, gate_of(txn, command.instant(), command.now()));
  if (gate != Gate::Open) return refuse(ErrorCode::Conflict, "the scheduler was paused");
  std::vector<RunTarget> targets = targets_of(command);
  const std::vector<RunTarget> others = others_of(command);
  DK_TRY_RULE(check_not_drained(txn, targets, others));
  DK_ASSIGN(auto admission, admit(txn, definition, state, instant, others, &targets));
  if (lacks_node(admission.reason) && command.is_drained()) admission.reason = LedgerRow::DRAINED;
  if (is_recalled_time(state, instant)) admission = Admission{LedgerRow::RESTORED, {}};
  const LedgerRow::Reason reason = admission.reason;
  if (reason == LedgerRow::CONCURRENCY && command.waits_for_conflicts()) {
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    if (version >= 9) return refuse(ErrorCode::Canceled, "a conflicting run is in progress");
  }

  LedgerRow row = row_of(admission, command.instant(), command.now());
  move_on(&state, command.instant(), command.next(), command.has_next());
  store::OpenGroup group;
  group.set_group(command.group());
  group.set_kind(command.late() ? store::OpenGroup::LATE : store::OpenGroup::SCHEDULED);
  *group.mutable_scheduled_at() = command.instant();
  if (reason == LedgerRow::NONE) {
    row.set_outcome(command.late() ? LedgerRow::LATE : LedgerRow::LAUNCHED);
    if (command.was_paused()) row.set_reason(LedgerRow::PAUSED);
    row.set_group(command.group());
    const auto& parsed = found->parsed;
    DK_ASSIGN(const bool waits, needs_slot(txn, definition, command.has_limited_node()));
    if (waits) row.mutable_wait()->set_pool(definition.pool());
    DK_TRY_RULE(open_group(txn, definition, &state, std::move(group), std::move(targets), true,
                           waits, {parsed, &parsed->job}));
  } else {
    row.set_outcome(LedgerRow::SKIPPED);
    if (reason == LedgerRow::QUEUED)
      DK_TRY(wait_for_turn(txn, command.instant(), std::nullopt, &state));
    if (lacks_node(reason)) {
      DK_TRY(record_without_node(txn, std::move(group), command.now(), definition, reason,
                                 command.why_no_target(), &state));
    }
    txn.publish(InstantsSkipped{state.uid(), definition.name(), reason, 1, instant, instant});
  }
  DK_TRY(add_ledger_row(txn, &state, row));
  txn.put_state(definition, &state);
  return accept(launch_answer(reason, command.group()));
}

Result<Outcome> apply_miss(Txn& txn, const store::MissCommand& command) {
  DK_ASSIGN(auto found, txn.find_runnable_job(command.uid()));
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
  const bool is_expired =
      definition.has_expires_at() && get_time(command.first()) > get_time(definition.expires_at());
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
  move_on(&state, command.last(), command.next(), command.has_next());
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
  if (!command.is_recalled() && is_on_hold(state, Instant::from_unix_nanos(command.group())))
    return refuse_on_hold(state);
  if (command.targets_size() == 0) return refuse_without_target(txn, command.name());
  std::vector<RunTarget> targets = targets_of(command);
  if (!command.is_recalled()) DK_TRY_RULE(check_not_drained(txn, targets, others_of(command)));
  if (command.respect_concurrency()) {
    DK_ASSIGN(const auto holder, find_holder(txn, definition, state, others_of(command), &targets));
    if (holder) {
      const std::string& running = holder->job_name;
      return refuse(ErrorCode::Conflict, "job " + (running.empty() ? command.name() : running) +
                                             " is already running, concurrency policy forbids "
                                             "another run");
    }
  }
  store::OpenGroup group;
  group.set_group(command.group());
  group.set_kind(store::OpenGroup::MANUAL);
  if (command.has_inputs()) *group.mutable_inputs() = command.inputs();
  group.set_repeats(command.repeats());
  if (command.has_scheduled_at()) *group.mutable_scheduled_at() = command.scheduled_at();
  DK_ASSIGN(const bool waits, needs_slot(txn, definition, command.has_limited_node()));
  DK_TRY_RULE(open_group(txn, definition, &state, std::move(group), std::move(targets),
                         command.respect_concurrency(), waits && !command.is_recalled()));
  txn.put_state(definition, &state);
  return accept(launch_answer(LedgerRow::NONE, command.group()));
}

// Starts one child of a finished run and strikes it off the parent's list, in one step.
Result<Outcome> apply_dependent_run(Txn& txn, const store::DependentRunCommand& command) {
  const std::string list_key = keys::follow_up(command.parent_uid(), command.parent_group());
  DK_ASSIGN(auto list, txn.find<store::FollowUp>(list_key));
  if (!list) return refuse(ErrorCode::Conflict, "the dependent job has already been started");
  auto& names = *list->mutable_children();
  const auto name = std::find(names.begin(), names.end(), command.name());
  if (name == names.end())
    return refuse(ErrorCode::Conflict, "the dependent job has already been started");
  names.erase(name);
  // The run that waited for this one; all others have no due time.
  const bool waited = command.name() == list->job_name();
  std::optional<store::Time> instant;
  if (waited && list->has_queued_instant()) instant = list->queued_instant();
  std::optional<store::Root> root;
  if (waited && list->has_queued_root()) root = list->queued_root();
  if (!waited && list->has_root()) root = list->root();
  if (names.empty()) {
    txn.batch().erase(list_key);
  } else {
    txn.put(list_key, *list);
  }

  DK_ASSIGN(auto found, txn.find_job(command.name()));
  const auto skip = [&](LedgerRow::Reason why) {
    return root ? skip_step(txn, *root, command.name(), why, get_time(command.now()))
                : Result<void>();
  };
  if (!found) {
    DK_TRY(skip(LedgerRow::NONE));
    return accept(launch_answer(LedgerRow::DISABLED, 0));
  }
  auto& [definition, state] = *found;
  DK_ASSIGN(const bool is_recalled,
            root ? take_recalled_trigger(txn, *root, get_time(command.now()), &state)
                 : Result<bool>(false));
  DK_ASSIGN(const auto scheduler, read_scheduler(txn.batch()));
  const bool is_before_takeover =
      instant && get_time(*instant) <= takeover_limit(scheduler, get_time(command.now()));
  if (is_recalled || is_before_takeover ||
      (instant && is_recalled_time(state, get_time(*instant)))) {
    const auto why = is_before_takeover ? LedgerRow::FAILOVER : LedgerRow::RESTORED;
    DK_TRY(skip(why));
    if (instant) DK_TRY(settle_queued(txn, state.uid(), *instant, why, 0));
    if (waited) DK_TRY(give_turns(txn, definition, &state));
    txn.put_state(definition, &state);
    return accept(launch_answer(why, 0));
  }
  DK_TRY_RULE(check_not_held(txn));
  DK_ASSIGN(const auto pipeline, find_pipeline(txn.batch(), root.value_or(store::Root())));
  if (pipeline && pipeline->is_backfill())
    return run_backfill_step(txn, command, *pipeline, &*found);
  std::vector<RunTarget> targets = targets_of(command);
  const std::vector<RunTarget> others = others_of(command);
  // A queued run is the launch of a scheduled time, so it waits for the end of a pause.
  DK_ASSIGN(const auto gate,
            instant ? gate_of(txn, *instant, command.now()) : Result<Gate>(Gate::Open));
  if (gate == Gate::Paused) return refuse(ErrorCode::Unavailable, "the scheduler is paused");
  DK_TRY_RULE(check_not_drained(txn, targets, others));
  DK_ASSIGN(auto admission, admit(txn, definition, state, get_time(instant.value_or(command.now())),
                                  others, &targets));
  if (lacks_node(admission.reason) && command.is_drained()) admission.reason = LedgerRow::DRAINED;
  if (gate == Gate::Skipped) admission = Admission{LedgerRow::PAUSED, {}};
  const LedgerRow::Reason reason = admission.reason;
  if (instant) {
    DK_TRY(settle_queued(txn, state.uid(), *instant, reason,
                         reason == LedgerRow::NONE ? command.group() : 0));
  }
  store::OpenGroup group;
  group.set_group(command.group());
  group.set_kind(instant ? store::OpenGroup::LATE : store::OpenGroup::DEPENDENT);
  if (instant) *group.mutable_scheduled_at() = *instant;
  if (root) *group.mutable_root() = *root;
  if (reason != LedgerRow::NONE) {
    if (reason == LedgerRow::QUEUED) DK_TRY(wait_for_turn(txn, instant, root, &state));
    if (lacks_node(reason)) {
      DK_TRY(record_without_node(txn, std::move(group), command.now(), definition, reason,
                                 command.why_no_target(), &state));
    } else if (reason != LedgerRow::QUEUED) {
      DK_TRY(skip(reason));
    }
    if (waited && reason == LedgerRow::QUEUED) {  // As before; that was told.
      txn.put_state(definition, &state);
      return accept(launch_answer(reason, 0));
    }
    // One that got a schedule since has due instants, whose rows stand in order.
    if (!waited && reason != LedgerRow::QUEUED && !state.has_next())
      DK_TRY(add_skipped_child(txn, Instant::from_unix_nanos(command.group()), command.now(),
                               admission, &state));
    // A turn that is not taken is the next one's.
    DK_TRY(waited ? give_turns(txn, definition, &state) : Result<void>());
    txn.put_state(definition, &state);
    const Instant due = instant ? get_time(*instant) : Instant();
    txn.publish(InstantsSkipped{state.uid(), definition.name(), reason, 1, due, due});
    return accept(launch_answer(reason, 0));
  }
  DK_ASSIGN(const bool waits, needs_slot(txn, definition, command.has_limited_node()));
  DK_TRY_RULE(
      open_group(txn, definition, &state, std::move(group), std::move(targets), true, waits));
  txn.put_state(definition, &state);
  return accept(launch_answer(LedgerRow::NONE, command.group()));
}

Result<Outcome> apply_retry(Txn& txn, const store::RetryCommand& command) {
  const std::string group_key = keys::group(command.uid(), command.group());
  DK_ASSIGN(auto group, txn.find<store::OpenGroup>(group_key));
  if (!group) return refuse(ErrorCode::NotFound, "the run has already finished");
  DK_ASSIGN(auto found, txn.find_job(command.uid()));
  if (!found) return refuse(ErrorCode::NotFound, "the job was deleted");
  auto& [definition, state] = *found;
  DK_TRY_RULE(check_not_held(txn));
  for (int index = 0; index < group->targets_size(); ++index) {
    store::Target& target = *group->mutable_targets(index);
    if (target.node() != command.node()) continue;
    if (!is_to_begin(target, command)) break;
    target.set_phase(store::Target::OPEN);
    target.set_journal(command.journal());
    target.clear_started_at();
    target.clear_retry_at();
    DK_ASSIGN(const auto taken, find_taken(txn, definition, state));
    DK_TRY(place_retry(txn, command, taken, *group, &target));
    if (command.is_move()) {
      if (target.node() == command.node())
        return refuse(ErrorCode::Conflict, "no other node is available");
      txn.publish(AttemptMoved{command.uid(), command.group(), command.node(), command.attempt()});
    }
    DK_ASSIGN(const std::uint64_t fence, next_fence(txn, &state));
    target.set_fence(fence);
    // A run can be recalled before the results of its parents have arrived.
    if (group->is_recalled()) DK_TRY(receive_values(txn, definition, &*group));
    target.clear_pool();
    DK_ASSIGN(const bool waits, needs_slot(txn, definition, command.has_limited_node()));
    if (waits) {
      const Instant admitted_at = admission_time(*group, target);
      set_time(target.mutable_admitted_at(), admitted_at);
      begin_wait(definition, get_time(command.now()), &target);
    }
    txn.put(group_key, *group);
    txn.put_state(definition, &state);
    if (waits) {
      DK_TRY(publish_waiting(txn, definition, state, *group, target.node()));
    } else {
      auto job = std::make_shared<const model::Job>(model::to_job(definition, state));
      publish_first_dispatch(txn,
                             attempt_of(std::move(job), *group, index, model::get_inputs(*group)));
    }
    return accept(launch_answer(LedgerRow::NONE, command.group()));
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

// Refused when a run with that group ID is in progress: its row would be lost and the job count it
// for ever.
Result<Outcome> open_group(Txn& txn, const store::JobDefinition& definition, store::JobState* state,
                           store::OpenGroup group, std::vector<RunTarget> targets, bool may_replace,
                           bool waits, std::shared_ptr<const model::Job> job) {
  DK_ASSERT(!targets.empty() && group.targets().empty());
  const std::string key = keys::group(definition.uid(), group.group());
  if (state->open_groups() > 0) {
    DK_ASSIGN(auto present, txn.batch().get(key));
    if (present.has_value())
      return refuse(ErrorCode::Conflict, "a run with that group ID is in progress");
  }
  if (waits && group.kind() == store::OpenGroup::MANUAL &&
      state->open_groups() >= kWaitingJobRunsLimit)
    return refuse(ErrorCode::Overloaded,
                  "the job already has 5000 runs that are waiting or in progress; try again later");
  std::sort(targets.begin(), targets.end());
  const auto same_node = [](const RunTarget& a, const RunTarget& b) { return a.node == b.node; };
  targets.erase(std::unique(targets.begin(), targets.end(), same_node), targets.end());

  group.set_uid(definition.uid());
  if (may_replace && definition.concurrency() == "replace" && state->open_groups() > 0)
    DK_TRY(replace_runs(txn, definition, state));
  if (may_replace && definition.concurrency() == "replace")
    DK_TRY(replace_deleted_runs(txn, definition));
  DK_TRY(begin_step(txn, definition, state, &group));
  add_defaults(definition, &group);
  const model::RunInputsPtr inputs = model::get_inputs(group);
  if (job == nullptr) job = std::make_shared<const model::Job>(model::to_job(definition, *state));
  for (const RunTarget& chosen : targets) {
    store::Target* target = group.add_targets();
    target->set_node(chosen.node);
    target->set_journal(chosen.journal);
    target->set_attempt(1);
    DK_ASSIGN(const std::uint64_t fence, next_fence(txn, state));
    target->set_fence(fence);
    if (waits) {
      begin_wait(definition, Instant::from_unix_nanos(group.group()), target);
    } else {
      publish_first_dispatch(txn, attempt_of(job, group, group.targets_size() - 1, inputs));
    }
  }
  if (waits) {
    DK_TRY(show_wait_in_ledger(txn, group));
    DK_TRY(publish_waiting(txn, definition, *state, group));
  }
  state->set_open_groups(state->open_groups() + 1);
  txn.put(key, group);
  return Outcome{};
}

}  // namespace dkron::state
