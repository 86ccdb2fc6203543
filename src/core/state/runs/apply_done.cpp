// The result of an attempt and what follows from it: counters, status, retry, children, retention
// (spec engine 2.3 ExecutionDone, 5.6, 5.10). Status and follow-ups are decided exactly once, when
// the last target of a run is final; only the real result of an attempt that was given up as lost
// corrects the status afterwards.
#include <algorithm>

#include "core/state/machine.h"
#include "core/state/runs/late_outcome.h"
#include "core/state/runs/no_start.h"
#include "core/state/runs/open_run.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/start/rivals.h"
#include "core/state/subject.h"
#include "domain/model/rows.h"
#include "domain/model/twin_messages.h"
#include "lib/base/assert.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;
using model::get_time;
using model::set_time;

namespace {

// A first success behind a failure. `status` of the run that ends now.
bool is_recovery(const store::JobState& state, std::string_view status) {
  return status == "success" && !state.status().empty() && state.status() != "success";
}

// A notification needs the output, which may be trimmed before the command is complete.
void publish_result(Txn& txn, const store::DoneCommand& command,
                    const store::JobDefinition& definition, AttemptFinished change) {
  model::Execution& run = change.execution;
  const Duration least(definition.too_short_under_ns());
  change.is_too_short =
      run.success && least > Duration(0) && run.finished_at - run.started_at < least;
  if (!run.success) run.output = command.output();
  if (command.has_alert_output())
    run.alert_output = std::make_shared<const std::string>(command.alert_output());
  txn.publish(std::move(change));
}

// A restored counter may stand at the end of its range.
std::int32_t one_more(std::int32_t count) {
  return count == INT32_MAX ? count : count + 1;
}

// Whether another attempt follows one of `target` that ended so.
bool is_retried(const store::JobDefinition& definition, const store::Target& target,
                const store::Execution& ended) {
  return !ended.success() && ended.attempt() - target.skipped_attempts() <= definition.retries() &&
         ended.canceled_by().empty() &&
         model::is_retried({definition.retry_on().begin(), definition.retry_on().end()},
                           model::to_execution(ended, {}));
}

// A lost attempt may still be running, so only an explicit retry_on lets a retry overlap it.
Result<bool> would_retry_overlap(Txn& txn, const store::JobDefinition& definition,
                                 const store::Execution& ended) {
  if (!ended.lost() || !excludes_others(definition) || !definition.retry_on().empty()) return false;
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  return version >= kSafeDefaultsVersion;
}

// Of an attempt that was given up as lost; a later one of the same target has the last word.
bool take_success(Txn& txn, const store::DoneCommand& command, store::OpenGroup* group) {
  for (store::Target& target : *group->mutable_targets()) {
    const bool is_waiting = target.phase() == store::Target::WAITING;  // It has the retry's number.
    if (target.node() != command.node() ||
        target.attempt() != command.attempt() + (is_waiting ? 1 : 0))
      continue;
    if (is_waiting) txn.publish(WaitEnded{group->uid(), group->group(), target.node()});
    target.set_attempt(command.attempt());
    target.set_phase(store::Target::FINAL);
    target.set_success(true);
    target.set_http_error(http_error_of(execution_row(command, {}, nullptr)));
    target.clear_retry_at();
    return true;
  }
  return false;
}

// Old days go when a new one begins. How old they are is measured from `now`, the leader's clock:
// `day` is told by a node, and one whose clock is years ahead must not wipe out the history.
Result<void> count_day(Txn& txn, Instant day, int successes, int failures, Instant now) {
  const std::string key = keys::statistics(day);
  DK_ASSIGN(auto&& row, txn.find<store::DailyStatistics>(key));
  const bool new_day = !row;
  store::DailyStatistics& statistics = row ? *row : row.emplace();
  const auto add = [](std::uint64_t value, int delta) {
    return delta < 0 && value == 0 ? 0 : value + static_cast<std::uint64_t>(delta);
  };
  statistics.set_success_count(add(statistics.success_count(), successes));
  statistics.set_failed_count(add(statistics.failed_count(), failures));
  txn.put(key, statistics);
  if (new_day && !now.is_zero()) {
    txn.batch().erase_range("d/", keys::statistics(now - hours(24 * kStatisticsDays)));
  }
  return {};
}

Result<void> count_result(Txn& txn, const store::DoneCommand& command, store::JobState* state) {
  const Instant finished = get_time(command.finished_at());
  if (command.success()) {
    state->set_success_count(one_more(state->success_count()));
    if (finished > get_time(state->last_success()))
      *state->mutable_last_success() = command.finished_at();
  } else {
    state->set_error_count(one_more(state->error_count()));
    if (finished > get_time(state->last_error()))
      *state->mutable_last_error() = command.finished_at();
  }
  return count_day(txn, finished, command.success() ? 1 : 0, command.success() ? 0 : 1,
                   get_time(command.now()));
}

// The execution that takes the place of a lost one.
store::Execution replacement_of(const store::Execution& lost, const store::DoneCommand& command,
                                const std::string& job_name) {
  store::Execution row = execution_row(command, job_name, nullptr);
  if (lost.has_scheduled_at()) *row.mutable_scheduled_at() = lost.scheduled_at();
  if (lost.has_inputs()) *row.mutable_inputs() = lost.inputs();
  row.set_repeats(lost.repeats());
  row.set_manual_work(lost.manual_work());
  row.set_root_group(lost.root_group());
  row.set_root_uid(lost.root_uid());
  if (lost.has_step()) *row.mutable_step() = lost.step();
  row.set_is_backfill(lost.is_backfill());
  row.set_target_number(lost.target_number());
  if (!command.success() && !lost.canceled_by().empty()) row.set_canceled_by(lost.canceled_by());
  return row;
}

// Has the records of a finished run follow the late result `row`. A success is final.
Result<void> correct_records(Txn& txn, const store::DoneCommand& command,
                             const store::Execution& row, store::RunSummary::Outcome before,
                             const store::JobState& state) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto after, recorded_outcome(txn, command.uid(), command.group()));
  const bool matters = after != before || row.success() || !row.has_retry();
  if (version >= kRunOutcomeVersion && (before == store::RunSummary::SUCCESS || !matters))
    return {};
  return call_hooks(&Hooks::result_corrected, txn, state, command, row);
}

// A result for an attempt that is not open: a repetition (nothing to do), or the real result of one
// that was given up as lost. That one replaces the record, corrects the counters and is told like
// any other end. A success also counts for the run: while that is open, in place of the retry that
// waits; afterwards it corrects the status, if this run is the one that decided it. Children that
// were not started then are not started now: whoever looked after them knows of the failure.
Result<Outcome> late_result(Txn& txn, const store::DoneCommand& command,
                            const store::JobDefinition& definition, store::OpenGroup* group,
                            store::JobState* state) {
  const std::string key =
      keys::execution(command.uid(), command.group(), command.node(), command.attempt());
  DK_ASSIGN(auto row, txn.find<store::Execution>(key));
  if (!row || !row->lost() || command.lost()) return Outcome{};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto earlier_outcome, recorded_outcome(txn, command.uid(), command.group()));
  store::Execution replacement = replacement_of(*row, command, definition.name());
  replacement.set_never_started(version >= kUnstartedRunsVersion && command.never_started() &&
                                !command.success());
  // The ID is made from the start time. Without a real one, the attempt keeps the ID that it has.
  if (replacement.never_started() && !command.has_started_at()) {
    *replacement.mutable_started_at() = row->started_at();
    *replacement.mutable_finished_at() = row->finished_at();
  }
  const Instant lost_start = get_time(row->started_at());
  if (version >= kUnstartedRunsVersion && lost_start != get_time(replacement.started_at()))
    replacement.set_lost_start_ns(lost_start.unix_nanos());
  const bool ends_run = command.success() && group != nullptr && take_success(txn, command, group);
  replacement.set_has_retry(row->has_retry() && !ends_run);
  // The success may still decide, if the retry that is in progress never starts.
  const bool may_decide = version >= kRunOutcomeVersion && command.success() && group != nullptr;
  if (ends_run || (may_decide && earlier_outcome != store::RunSummary::SUCCESS))
    keep_values(command, group);
  txn.put(key, replacement);
  if (group != nullptr) DK_TRY(correct_target(txn, replacement, group));
  txn.batch().put(keys::output(command.uid(), command.group(), command.node(), command.attempt()),
                  command.output());
  state->set_error_count(std::max(0, state->error_count() - 1));
  DK_TRY(count_day(txn, get_time(row->finished_at()), 0, -1, get_time(command.now())));
  DK_TRY(count_result(txn, command, state));
  const bool complete = group == nullptr || is_complete(*group);
  if (group == nullptr) DK_TRY(correct_records(txn, command, replacement, earlier_outcome, *state));
  bool recovers = false;
  const std::uint32_t earlier_failures = state->consecutive_failures();
  if (group == nullptr && state->status_group() == command.group()) {
    DK_ASSIGN(auto status, recorded_status(txn, command.uid(), command.group()));
    recovers = is_recovery(*state, status);
    state->set_status(status);
    if (version >= kHttpStatusVersion) {
      DK_ASSIGN(const auto run, read_finished_run(txn.batch(), command.uid(), command.group()));
      set_job_status(version, definition, run, state);
    }
    if (status == "success") count_success(definition, state);
  } else if (group != nullptr && complete && speaks_for_job(*group)) {
    recovers = is_recovery(*state, status_of(*group));
  }
  publish_result(txn, command, definition,
                 {command.uid(), model::to_execution(replacement, {}), complete, true, false,
                  recovers, nullptr, earlier_failures});
  if (group != nullptr) {
    DK_TRY(set_end_time(txn, get_time(command.now())));
    return keep_or_complete(txn, definition, *group, state);
  }
  txn.put_state(definition, state);
  return Outcome{};
}

// The attempt still counts as lost, so its record is put back, and the result then corrects it.
Result<Outcome> finish_reopened(Txn& txn, const store::DoneCommand& command,
                                const store::JobDefinition& definition, store::OpenGroup* group,
                                store::Target* target, store::JobState* state) {
  txn.result_time() = get_time(command.now());
  store::Execution row = execution_row(command, definition.name(), group);
  row.set_lost(true);
  if (!command.lost()) row.set_success(false);  // Otherwise there would be nothing to correct.
  *row.mutable_started_at() = target->started_at();
  *row.mutable_finished_at() = target->lost_at();
  DK_TRY(link_attempt(txn, *group, *target, &row));
  DK_TRY(put_execution(txn, command, row, state));
  target->set_phase(store::Target::FINAL);
  target->clear_lost_at();
  if (command.lost()) {
    txn.publish(
        AttemptFinished{command.uid(), model::to_execution(row, {}), is_complete(*group), true});
    return keep_or_complete(txn, definition, *group, state);
  }
  if (!group->is_reopened() || !is_complete(*group))
    return late_result(txn, command, definition, group, state);
  DK_TRY(close_group(txn, definition, *group, state));
  return late_result(txn, command, definition, nullptr, state);
}

Result<void> complete_group(Txn& txn, const store::JobDefinition& definition,
                            const store::OpenGroup& group, store::JobState* state) {
  const bool had_queued_run = state->is_queued();
  if (speaks_for_job(group))
    count_run(txn, definition, group, status_of(group) == "success", state);
  DK_TRY(close_group(txn, definition, group, state));
  EndedRun ended{definition, *state, group, end_time(txn, *state)};
  ended.had_queued_run = had_queued_run;
  return call_hooks(&Hooks::run_ended, txn, ended);
}

}  // namespace

store::DoneCommand lost_result(const store::OpenGroup& group, const store::Target& target,
                               const std::string& output, Instant now) {
  store::DoneCommand done;
  done.set_uid(group.uid());
  done.set_group(group.group());
  done.set_node(target.node());
  done.set_attempt(target.attempt());
  if (target.has_started_at()) *done.mutable_started_at() = target.started_at();
  model::set_time(done.mutable_finished_at(), now);
  model::set_time(done.mutable_now(), now);
  done.set_lost(true);
  done.set_output(output);
  done.set_output_bytes(output.size());
  return done;
}

store::Execution execution_row(const store::DoneCommand& command, const std::string& job_name,
                               const store::OpenGroup* group) {
  store::Execution row;
  row.set_job_name(job_name);
  row.set_group(command.group());
  row.set_node(command.node());
  row.set_attempt(command.attempt());
  // Dkron differs: in the original one that never began has the zero time, so that the newest
  // failures stand behind the oldest runs, and all have the same id.
  *row.mutable_started_at() =
      command.has_started_at() ? command.started_at() : command.finished_at();
  *row.mutable_finished_at() = command.finished_at();
  row.set_success(command.success());
  row.set_lost(command.lost());
  if (group != nullptr && group->has_scheduled_at())
    *row.mutable_scheduled_at() = group->scheduled_at();
  row.set_output_bytes(command.output_bytes());
  row.set_output_truncated(command.output_truncated());
  if (group != nullptr && group->has_inputs()) *row.mutable_inputs() = group->inputs();
  if (group != nullptr) row.set_repeats(group->repeats());
  if (group != nullptr) row.set_manual_work(group->manual_work());
  if (group != nullptr) row.set_is_backfill(group->kind() == store::OpenGroup::BACKFILL);
  if (group != nullptr) row.set_root_group(group->root().group());
  if (group != nullptr && is_step(*group)) row.set_root_uid(root_of(*group).uid());
  if (group != nullptr && group->step().is_replayable()) {
    *row.mutable_step() = group->step();
    row.mutable_step()->clear_produced();
  }
  if (command.has_exit_code()) row.set_exit_code(command.exit_code());
  row.set_timed_out(command.timed_out());
  row.set_http_status(command.http_status());
  if (command.success()) return row;
  row.set_canceled_by(command.canceled_by());
  if (group == nullptr) return row;
  for (const store::Target& target : group->targets()) {
    const bool is_it = target.node() == command.node() && target.attempt() == command.attempt();
    if (is_it && !target.canceled_by().empty()) row.set_canceled_by(target.canceled_by());
  }
  return row;
}

Result<void> make_start_unique(Txn& txn, const store::DoneCommand& command,
                               const store::JobState& state, store::Execution* row) {
  const Instant end = get_time(command.finished_at());
  if (command.has_started_at() || command.success() || end > get_time(state.last_error()))
    return {};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version >= kSafeDefaultsVersion)
    set_time(row->mutable_started_at(), end - nanoseconds(1 + state.error_count() % 999'999));
  return {};
}

bool speaks_for_job(const store::OpenGroup& group) {
  return !group.is_replaced() && !group.is_reopened() && group.kind() != store::OpenGroup::BACKFILL;
}

Instant end_time(Txn& txn, const store::JobState& state) {
  if (!txn.result_time().is_zero()) return txn.result_time();
  return std::max(get_time(state.last_success()), get_time(state.last_error()));
}

Result<void> set_end_time(Txn& txn, Instant now) {
  constexpr ClusterVersion kEndTimesVersion = 11;
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version >= kEndTimesVersion) txn.result_time() = now;
  return {};
}

bool is_complete(const store::OpenGroup& group) {
  return std::all_of(group.targets().begin(), group.targets().end(),
                     [](const store::Target& t) { return t.phase() == store::Target::FINAL; });
}

Result<Outcome> apply_done(Txn& txn, const store::DoneCommand& command) {
  if (command.http_status() != 0) {
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    if (version < kHttpStatusVersion) {
      store::DoneCommand earlier = command;
      earlier.clear_http_status();
      return apply_done(txn, earlier);
    }
  }
  DK_ASSIGN(auto&& found, txn.find_runnable_job(command.uid()));
  if (!found) {
    DK_ASSIGN(const auto was_listed, end_deleted_run(txn, command));
    // A refusal would be rolled back, so the proposer learns of the deletion from the message.
    return refuse(was_listed ? ErrorCode::Ok : ErrorCode::NotFound,
                  "grpc: Received execution done for a deleted job");
  }
  const store::JobDefinition& definition = found->parsed->definition;
  store::JobState& state = found->state;
  DK_ASSIGN(const auto group, txn.open_groups().edit(command.uid(), command.group()));
  store::Target* target = nullptr;
  if (group) {
    for (store::Target& t : *group->mutable_targets()) {
      if (t.node() == command.node() && t.attempt() == command.attempt() &&
          t.phase() == store::Target::OPEN) {
        target = &t;
      }
    }
  }
  if (target == nullptr) {
    DK_ASSIGN(const auto earlier,
              txn.find<store::Execution>(keys::execution(command.uid(), command.group(),
                                                         command.node(), command.attempt())));
    auto outcome = late_result(txn, command, definition, group, &state);
    if (!outcome) return outcome;
    DK_TRY(settle_lost_attempt(txn, command, earlier));
    // A snapshot restore can bring back a deleted job with its uid.
    DK_TRY(end_deleted_run(txn, command));
    return outcome;
  }

  if (target->has_lost_at())
    return finish_reopened(txn, command, definition, group, target, &state);
  if (has_too_many_values(command, *group)) {
    store::DoneCommand failed = command;
    failed.set_success(false);
    failed.clear_values();
    failed.mutable_output()->append(
        "\ndkron: the values of all nodes of this run exceed 32 values or 4 KiB\n");
    return finish_attempt(txn, failed, definition, group, target, &state);
  }
  return finish_attempt(txn, command, definition, group, target, &state);
}

Result<Outcome> finish_attempt(Txn& txn, const store::DoneCommand& command,
                               const store::JobDefinition& definition, store::OpenGroup* group,
                               store::Target* target, store::JobState* state) {
  const bool was_waiting = target->phase() != store::Target::OPEN;
  store::Execution row = execution_row(command, definition.name(), group);
  DK_TRY(make_start_unique(txn, command, *state, &row));
  // A retry would run the new definition of a one-off job before its time.
  const bool is_superseded = definition.ephemeral() && group->is_outdated();
  DK_TRY(link_attempt(txn, *group, *target, &row));
  DK_TRY(count_attempt(txn, command, *target, group, &row));
  DK_TRY(list_lost_attempt(txn, command, definition, *group, *target));
  DK_ASSIGN(const bool has_succeeded, yields_to_late_success(txn, command.uid(), row));
  DK_ASSIGN(const bool would_overlap, would_retry_overlap(txn, definition, row));
  row.set_has_retry(target->phase() == store::Target::OPEN && !is_superseded && !has_succeeded &&
                    !would_overlap && !group->lacks_inputs() &&
                    is_retried(definition, *target, row));
  DK_TRY(store_result(txn, command, row, state));
  target->set_success(command.success() || has_succeeded);
  if (command.success()) target->set_http_error(http_error_of(row));
  // A node may have canceled the attempt itself, and a success may have come first.
  if (target->canceled_by() != row.canceled_by() || has_succeeded) {
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    if (version >= kRunOutcomeVersion)
      target->set_canceled_by(has_succeeded ? "" : row.canceled_by());
  }
  if (command.has_started_at()) *target->mutable_started_at() = command.started_at();
  if (row.has_retry()) {
    Duration pause = definition.has_retry_pauses()
                         ? model::get_pauses(definition.retry_pauses())
                               .before(command.attempt() + 1, command.chance())
                         : Duration(command.retry_delay_ns());
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    if (version >= 9) pause = std::max(pause, Duration(command.retry_after_ns()));
    const Instant due = get_time(command.now()) + pause;
    target->set_phase(store::Target::RETRY_PENDING);
    target->set_retry_pause_ns(pause.count());
    set_time(target->mutable_retry_at(), due);
    txn.publish(RetryScheduled{command.uid(), command.group(), command.node(),
                               command.attempt() + 1, due, pause,
                               definition.retry_node() == "other"});
  } else {
    target->set_phase(store::Target::FINAL);
    keep_values(command, group);
  }
  const bool counts = is_complete(*group) && speaks_for_job(*group);
  publish_result(txn, command, definition,
                 {command.uid(), model::to_execution(row, {}), is_complete(*group), false,
                  row.has_retry(), counts && is_recovery(*state, status_of(*group)), nullptr,
                  state->consecutive_failures(), was_waiting});
  DK_TRY(trim_executions(txn, command, definition, state, row.is_backfill()));
  return keep_or_complete(txn, definition, *group, state);
}

Result<Outcome> keep_or_complete(Txn& txn, const store::JobDefinition& definition,
                                 const store::OpenGroup& group, store::JobState* state) {
  if (is_complete(group)) {
    DK_TRY(complete_group(txn, definition, group, state));
  } else {
    txn.open_groups().put(group);
    DK_TRY(give_turns(txn, definition, state));
    txn.put_state(definition, state);
  }
  return Outcome{};
}

Result<void> store_result(Txn& txn, const store::DoneCommand& command, const store::Execution& row,
                          store::JobState* state) {
  txn.result_time() = get_time(command.now());
  DK_TRY(put_execution(txn, command, row, state));
  return count_result(txn, command, state);
}

constexpr ClusterVersion kFoundNoNodeVersion = 11;

// A run for which no node matched: a failed execution without node, so that people see it
// where they look (spec engine 5.2).
Result<void> record_without_node(Txn& txn, store::OpenGroup group, const store::Time& now,
                                 const store::JobDefinition& definition,
                                 store::LedgerRow::Reason reason, const std::string& why,
                                 store::JobState* state) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  const bool has_cause = !why.empty() && version >= 4;
  store::DoneCommand done;
  done.set_uid(definition.uid());
  done.set_group(group.group());
  done.set_attempt(1);
  *done.mutable_finished_at() = now;
  *done.mutable_now() = now;
  done.set_output("no target nodes found to run job " + definition.name() +
                  (reason == store::LedgerRow::DRAINED ? ": all matching nodes are drained" : "") +
                  (has_cause ? " (" + why + ")" : ""));
  done.set_output_bytes(done.output().size());
  group.set_uid(definition.uid());
  if (version < 9) group.clear_root();
  DK_TRY(call_hooks(&Hooks::run_opening, txn, definition, state, &group));
  store::Execution row = execution_row(done, definition.name(), &group);
  row.set_found_no_node(version >= kFoundNoNodeVersion);
  DK_TRY(store_result(txn, done, row, state));
  state->set_status("failed");
  state->clear_ignored_http_status();
  state->set_status_group(group.group());
  txn.publish(AttemptFinished{.uid = definition.uid(),
                              .execution = model::to_execution(row, {}),
                              .run_complete = true,
                              .earlier_failures = state->consecutive_failures()});
  count_run(txn, definition, group, false, state);
  const EndedRun ended{definition, *state, group, get_time(now), reason};
  DK_TRY(call_hooks(&Hooks::run_closed, txn, ended));
  DK_TRY(call_hooks(&Hooks::run_ended, txn, ended));
  return trim_executions(txn, done, definition, state, false);
}

Result<void> close_group(Txn& txn, const store::JobDefinition& definition,
                         const store::OpenGroup& group, store::JobState* state) {
  DK_ASSERT(is_complete(group));
  txn.open_groups().erase(group);
  DK_ASSERT(state->open_groups() > 0);
  state->set_open_groups(state->open_groups() - 1);
  if (speaks_for_job(group)) {
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    set_job_status(version, definition, group, state);
    state->set_status_group(group.group());
  }
  DK_TRY(call_hooks(&Hooks::run_closed, txn,
                    EndedRun{definition, *state, group, end_time(txn, *state)}));
  DK_TRY(give_turns(txn, definition, state));
  txn.put_state(definition, state);
  txn.release_definition(*state, end_time(txn, *state));
  return {};
}

}  // namespace dkron::state
