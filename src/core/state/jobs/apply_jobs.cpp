// Commands about definitions (spec engine 2.3, rest-api 11).
#include <algorithm>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/backup/rules.h"
#include "core/state/calendars/rules.h"
#include "core/state/deadlines/rules.h"
#include "core/state/definitions/job_versions.h"
#include "core/state/index/rules.h"
#include "core/state/jobs/jitter.h"
#include "core/state/jobs/rules.h"
#include "core/state/machine.h"
#include "core/state/needs/rules.h"
#include "core/state/owed/rules.h"
#include "core/state/pipelines/rules.h"
#include "core/state/pools/rules.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/slot_waits.h"
#include "core/state/scratch_message.h"
#include "core/state/subject.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;
using model::get_time;
using model::set_time;

namespace {

constexpr const char* kChangedMeanwhile = "the job was changed by another request; try again";

template <class Names>
bool same_names(const Names& a, const Names& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end());
}

bool same_activations(const store::JobDefinition& a, const store::JobDefinition& b) {
  return a.schedule() == b.schedule() && same_names(a.schedules(), b.schedules()) &&
         a.timezone() == b.timezone() && a.dst_policy() == b.dst_policy() &&
         a.jitter_ns() == b.jitter_ns() && a.disabled() == b.disabled() &&
         get_time(a.starts_at()) == get_time(b.starts_at()) &&
         same_names(a.only_on(), b.only_on()) && same_names(a.not_on(), b.not_on()) &&
         a.on_closed() == b.on_closed() && a.cluster_timezone() == b.cluster_timezone() &&
         model::parents_of(a).empty() == model::parents_of(b).empty();
}

void copy_time(store::Time* to, const store::Time& from) {
  set_time(to, get_time(from));
}

bool is_later(const store::Time& a, const store::Time& b) {
  return get_time(a) > get_time(b);
}

// A backup restored over an existing job never lowers counters (spec rest-api 11).
void merge_restored(const store::JobState& restored, store::JobState* state) {
  state->set_success_count(std::max(state->success_count(), restored.success_count()));
  state->set_error_count(std::max(state->error_count(), restored.error_count()));
  if (is_later(restored.last_success(), state->last_success()))
    copy_time(state->mutable_last_success(), restored.last_success());
  if (is_later(restored.last_error(), state->last_error()))
    copy_time(state->mutable_last_error(), restored.last_error());
  if (is_later(restored.last_missed(), state->last_missed()))
    copy_time(state->mutable_last_missed(), restored.last_missed());
  if (state->status().empty()) state->set_status(restored.status());
}

Result<void> set_next_row(Txn& txn, store::JobState* state, const store::Time& next,
                          bool has_next) {
  store::Time time = state->next();
  copy_time(&time, next);
  if (has_next) return set_next_time(txn, state, time);
  state->clear_next();
  return {};
}

store::JobAnswer answer_of(store::JobDefinition definition, store::JobState state) {
  store::JobAnswer answer;
  *answer.mutable_definition() = std::move(definition);
  *answer.mutable_state() = std::move(state);
  return answer;
}

// The activations of a job are about to follow another rule.
// `on_other_days` is the last decided time, if the change moves times between days.
Result<void> leave_schedule(Txn& txn, const store::Overdue& overdue, Instant now,
                            const store::JobDefinition& before, const store::JobDefinition& after,
                            store::JobState* state, std::optional<Instant> on_other_days = {}) {
  DK_TRY(record_overdue(txn, overdue, now, before, state));
  const Instant delayed =
      move_decided_time(before, after, get_time(state->last_instant()),
                        on_other_days ? Instant() : get_time(state->decided_until()), now);
  DK_TRY(set_decided_until(txn, std::max(delayed, on_other_days.value_or(Instant())), state));
  // A job that waits for a future that will not come for long is freed by an edit.
  return void_future(txn, state, now);
}

}  // namespace

Result<Outcome> apply_set_job(Txn& txn, const store::SetJobCommand& command) {
  DK_ASSIGN(auto cluster_state, txn.cluster());
  if (cluster_state.paused()) {
    return refuse(ErrorCode::Unavailable, "New job submissions are currently paused");
  }
  ScratchMessage<store::JobDefinition> scratch;
  store::JobDefinition& definition = *scratch;
  definition.MergeFrom(command.definition());
  DK_ASSIGN(auto&& stored, txn.find_job(definition.name()));
  DK_TRY_RULE(check_parents(txn, definition));
  DK_TRY_RULE(check_needs(txn, stored, definition));

  store::JobState state;
  std::vector<std::string> old_parents;
  std::string old_key;
  bool activations_moved = true;
  if (stored) {
    state = std::move(stored->state);
    old_parents = model::parents_of(stored->definition);
    old_key = stored->definition.concurrency_key();
    definition.set_uid(stored->definition.uid());
    activations_moved = !same_activations(stored->definition, definition);
    definition.set_schedule_revision(stored->definition.schedule_revision());
    // Who sends the same again, as tools do every hour, has changed nothing.
    if (is_same_definition(stored->definition, definition)) {
      *definition.mutable_changed_at() = stored->definition.changed_at();
      definition.set_changed_by(stored->definition.changed_by());
    } else {
      DK_TRY(keep_version(stored->definition, &txn.batch()));
      DK_TRY(mark_runs_outdated(txn, state));
    }
  } else {
    DK_TRY_RULE(refuse_finished_job(txn, command));
    cluster_state.set_last_uid(cluster_state.last_uid() + 1);
    txn.put(keys::kCluster, cluster_state);
    definition.set_uid(cluster_state.last_uid());
    state.set_uid(definition.uid());
    state.set_name(definition.name());
    txn.batch().put(keys::name_of(definition.uid()), definition.name());
  }
  DK_TRY(store_first_timezone(txn, command.cluster_timezone()));
  DK_TRY_RULE(move_to_calendars(
      txn, stored ? &stored->definition : nullptr, &definition,
      activations_moved ? std::optional(command.calendars_revision()) : std::nullopt));
  definition.set_revision(txn.index());
  if (activations_moved) {
    if (stored) {
      const Instant now = get_time(command.now());
      std::optional<Instant> on_other_days;
      if (command.has_decided_until()) on_other_days = get_time(command.decided_until());
      DK_TRY(leave_schedule(txn, command.overdue(), now, stored->definition, definition, &state,
                            on_other_days));
    }
    definition.set_schedule_revision(txn.index());
    DK_TRY(set_next_row(txn, &state, command.next(), command.has_next()));
  }
  if (old_parents != model::parents_of(definition)) state.clear_blocked_by();
  if (command.is_restore()) merge_restored(command.restored(), &state);
  const store::JobDefinition& before =
      stored ? stored->definition : store::JobDefinition::default_instance();
  adopt_failure_options(before, definition, get_time(command.now()), &state);
  if (activations_moved) {
    DK_TRY(owe_disabled_times(txn, before, get_time(command.now()), &state));
    if (cluster_version_of(cluster_state) >= kOwedVersion && command.has_next_if_enabled() &&
        !state.disabled_reason().empty())
      *state.mutable_disabled_from() = command.next_if_enabled();
  }
  DK_TRY(follow_disabling(txn, before, definition.disabled(), get_time(command.now()), &state));
  DK_TRY(arm_deadlines(txn, before, definition, get_time(command.now()), &state));
  DK_TRY(note_dependency_edit(txn, before, definition));
  DK_TRY_RULE(move_to_pool(txn, stored ? stored->definition.pool() : "", definition.pool()));
  if (stored) DK_TRY(update_waiting(txn, stored->definition, definition, state));
  DK_TRY_RULE(move_to_key(txn, definition.uid(), old_key, definition.concurrency_key()));
  if (state.is_queued() && (old_key != definition.concurrency_key() ||
                            before.max_active_runs() != definition.max_active_runs()))
    DK_TRY(give_turns(txn, definition, &state));
  Outcome saved{ErrorCode::Ok, {}, txn.put_job(definition, &state)};
  txn.expect_run(state, get_time(command.now()));
  const std::vector<std::string> parents = model::parents_of(definition);
  if (txn.ancestry()) txn.ancestry()->note_saved(definition.name(), parents);
  DK_TRY(move_to_parents(txn, definition.name(), old_parents, parents));
  DK_TRY(move_to_needed_jobs(txn, before, definition));
  return saved;
}

Result<Outcome> apply_delete_job(Txn& txn, const store::DeleteJobCommand& command) {
  DK_ASSIGN(auto found, txn.find_job(command.name()));
  if (!found) return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  const store::JobDefinition& definition = found->definition;
  if (command.expected_uid() != 0 && command.expected_uid() != definition.uid()) {
    return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  }
  if (command.expected_version() != 0) {
    // Starting a backfill does not change the version.
    DK_ASSIGN(const auto backfill, find_backfill(txn.batch(), definition.uid()));
    if (command.expected_version() != found->state.version() ||
        (backfill && has_pending(*backfill)))
      return refuse(ErrorCode::Conflict, kChangedMeanwhile);
  }
  if (found->state.dependent_jobs_size() > 0) {
    return refuse(ErrorCode::Conflict,
                  "store: could not delete job with dependent jobs, delete children first");
  }
  // The message names no job, because the caller may not be allowed to read it.
  if (!found->state.needed_by().empty()) {
    return refuse(ErrorCode::Conflict, "job " + command.name() +
                                           " cannot be deleted while other jobs need it; first "
                                           "remove it from the needs of the jobs in its needed_by, "
                                           "or ask an administrator if they are hidden");
  }
  // Only an automatic deletion names a version.
  if (command.expected_version() != 0) DK_TRY(remember_finished_job(txn, definition, found->state));
  DK_TRY(end_deleted_steps(txn, found->state));
  DK_ASSIGN(const auto running, list_deleted_runs(txn, *found));
  DK_TRY(erase_job(txn, definition));
  for (const store::DeletedRun& run : running.list()) txn.publish(DeletedRunChanged{run, true});
  return Outcome{};
}

Result<void> erase_job(Txn& txn, const store::JobDefinition& definition) {
  const std::uint64_t uid = definition.uid();
  DK_TRY(remember_deleted_outcomes(txn, uid));
  DK_ASSIGN(const auto state, txn.read<store::JobState>(keys::state(uid)));
  DK_TRY(note_dependency_edit(txn, definition, store::JobDefinition::default_instance()));
  for (const RowKind* kind : row_kinds()) {
    std::string key(kind->prefix);
    keys::append_u64(&key, uid);
    if (kind->owner == Owner::JobOnce) txn.batch().erase(key);
    if (kind->owner == Owner::Job) txn.batch().erase_range(key, keys::end_of(key));
  }
  DK_TRY(erase_steps_of_root(txn, uid));
  DK_TRY(uncount_job(txn, uid));
  txn.batch().erase(keys::definition(definition.name()));
  txn.publish(JobDeleted{uid, definition.name(), owed_times_of(state).total()});
  DK_TRY(move_to_calendars(txn, &definition, nullptr, std::nullopt));
  DK_TRY(move_to_pool(txn, definition.pool(), ""));
  DK_TRY(move_to_key(txn, uid, definition.concurrency_key(), ""));
  DK_TRY(move_to_needed_jobs(txn, definition, store::JobDefinition::default_instance()));
  if (txn.ancestry()) txn.ancestry()->forget(definition.name());
  return move_to_parents(txn, definition.name(), model::parents_of(definition), {});
}

Result<Outcome> apply_toggle_job(Txn& txn, const store::ToggleJobCommand& command) {
  DK_ASSIGN(auto found, txn.find_job(command.name()));
  if (!found) return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  store::JobDefinition& definition = found->definition;
  const bool disable = command.wish() == store::ToggleJobCommand::FLIP
                           ? !definition.disabled()
                           : command.wish() == store::ToggleJobCommand::DISABLE;
  if (disable == definition.disabled()) return accept(answer_of(definition, found->state));
  if (!disable && command.overdue().schedule_revision() != definition.schedule_revision()) {
    return refuse(ErrorCode::Conflict, kChangedMeanwhile);
  }
  DK_TRY(leave_schedule(txn, command.overdue(), get_time(command.now()), definition, definition,
                        &found->state));
  DK_TRY(keep_version(definition, &txn.batch()));
  DK_TRY(mark_runs_outdated(txn, found->state));
  DK_TRY(follow_disabling(txn, definition, disable, get_time(command.now()), &found->state));
  copy_time(definition.mutable_changed_at(), command.now());
  definition.set_changed_by(command.by());
  definition.set_disabled(disable);
  definition.clear_disabled_by_file();
  if (!disable) {
    found->state.clear_consecutive_failures();
    found->state.clear_disabled_reason();
  }
  definition.set_revision(txn.index());
  definition.set_schedule_revision(txn.index());
  DK_TRY(set_next_row(txn, &found->state, command.next_if_enabled(),
                      !disable && command.has_next_if_enabled()));
  DK_TRY(arm_deadlines(txn, definition, definition, get_time(command.now()), &found->state));
  txn.put_job(definition, &found->state);
  DK_TRY(update_waiting(txn, definition, definition, found->state));
  return accept(answer_of(definition, found->state));
}

// Finished executions go; those under way stay, since their results are still to come.
Result<Outcome> apply_delete_executions(Txn& txn, const store::DeleteExecutionsCommand& command) {
  DK_ASSIGN(auto found, txn.find_job(command.name()));
  if (!found) return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  store::JobState& state = found->state;
  const std::string rows = keys::executions_of(state.uid());
  const std::string outputs = keys::outputs_of(state.uid());
  DK_ASSIGN(const auto erased, list_messages<store::Execution>(txn.batch(), rows));
  if (!erased.empty()) DK_TRY(remember_erased_run(txn, erased.back().group(), &state));
  txn.batch().erase_range(rows, keys::end_of(rows));
  txn.batch().erase_range(outputs, keys::end_of(outputs));
  state.set_execution_count(0);
  state.set_oldest_group(0);
  state.set_success_count(0);
  state.set_error_count(0);
  state.clear_last_success();
  state.clear_last_error();
  state.clear_last_missed();
  txn.put_state(found->definition, &state);
  return Outcome{};
}

Result<Outcome> apply_set_next(Txn& txn, const store::SetNextCommand& command) {
  DK_ASSIGN(auto found, txn.find_job(command.uid()));
  if (!found) return refuse(ErrorCode::NotFound, "the job was deleted");
  if (found->definition.schedule_revision() != command.schedule_revision()) {
    return refuse(ErrorCode::Conflict, "the schedule was changed by another request");
  }
  auto& [definition, state] = *found;
  if (command.clock_went_back()) {
    const Instant now = get_time(command.now());
    const Instant next = get_time(state.next());
    if (state.has_next() && next <= now && next > get_time(state.last_instant()))
      return refuse(ErrorCode::Canceled, "the scheduled time is still due after the clock step");
    DK_TRY(void_future(txn, &state, now));
    // Launches that were planned with the old clock are refused.
    definition.set_schedule_revision(txn.index());
  }
  DK_TRY(set_next_row(txn, &state, command.next(), command.has_next()));
  if (command.clock_went_back()) {
    txn.put_job(definition, &state);
  } else {
    txn.put_state(definition, &state);
  }
  return Outcome{};
}

}  // namespace dkron::state
