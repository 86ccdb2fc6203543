// Commands about definitions (spec engine 2.3, rest-api 11).
#include <algorithm>

#include "core/state/applier.h"
#include "core/state/jobs/job_versions.h"
#include "core/state/machine.h"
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
  return a.schedule() == b.schedule() && a.timezone() == b.timezone() &&
         a.dst_policy() == b.dst_policy() && a.jitter_ns() == b.jitter_ns() &&
         a.disabled() == b.disabled() && get_time(a.starts_at()) == get_time(b.starts_at()) &&
         same_names(a.only_on(), b.only_on()) && same_names(a.not_on(), b.not_on()) &&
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

void set_next_row(store::JobState* state, const store::Time& next, bool has_next) {
  if (has_next) {
    copy_time(state->mutable_next(), next);
  } else {
    state->clear_next();
  }
}

store::JobAnswer answer_of(store::JobDefinition definition, store::JobState state) {
  store::JobAnswer answer;
  *answer.mutable_definition() = std::move(definition);
  *answer.mutable_state() = std::move(state);
  return answer;
}

}  // namespace

Result<raft::Outcome> Applier::init_cluster(const store::InitClusterCommand& command) {
  auto state = cluster();
  if (!state) return fail(state.error());
  if (state->cluster_id() == 0) {
    state->set_cluster_id(command.cluster_id());
    state->set_format_version(1);
    put(std::string(keys::kCluster), *state);
  }
  return Outcome{};
}

// The activations of a job are about to follow another rule.
Result<void> Applier::leave_schedule(const store::Overdue& overdue, Instant now,
                                     const store::JobDefinition& definition,
                                     store::JobState* state) {
  if (auto recorded = record_overdue(overdue, now, definition, state); !recorded) return recorded;
  // A job that waits for a future that will not come for long is freed by an edit.
  return void_future(state, now);
}

Result<raft::Outcome> Applier::set_job(const store::SetJobCommand& command) {
  auto cluster_state = cluster();
  if (!cluster_state) return fail(cluster_state.error());
  if (cluster_state->paused()) {
    return refuse(ErrorCode::Unavailable, "New job submissions are currently paused");
  }
  store::JobDefinition definition = command.definition();
  auto stored = find_job(definition.name());
  if (!stored) return fail(stored.error());
  auto checked = check_parents(definition);
  if (!checked || checked->code != ErrorCode::Ok) return checked;

  store::JobState state;
  std::vector<std::string> old_parents;
  std::string old_key;
  bool activations_moved = true;
  if (*stored) {
    state = std::move((*stored)->state);
    old_parents = model::parents_of((*stored)->definition);
    old_key = (*stored)->definition.concurrency_key();
    definition.set_uid((*stored)->definition.uid());
    activations_moved = !same_activations((*stored)->definition, definition);
    definition.set_schedule_revision((*stored)->definition.schedule_revision());
    // Who sends the same again, as tools do every hour, has changed nothing.
    if (is_same_definition((*stored)->definition, definition)) {
      *definition.mutable_changed_at() = (*stored)->definition.changed_at();
      definition.set_changed_by((*stored)->definition.changed_by());
    } else if (auto kept = keep_version((*stored)->definition, &batch_); !kept) {
      return fail(kept.error());
    } else if (auto marked = mark_runs_outdated(state); !marked) {
      return fail(marked.error());
    }
  } else {
    cluster_state->set_last_uid(cluster_state->last_uid() + 1);
    put(std::string(keys::kCluster), *cluster_state);
    definition.set_uid(cluster_state->last_uid());
    state.set_uid(definition.uid());
    state.set_name(definition.name());
    batch_.put(keys::name_of(definition.uid()), definition.name());
  }
  auto dated = move_to_calendars(
      *stored ? &(*stored)->definition : nullptr, &definition,
      activations_moved ? std::optional(command.calendars_revision()) : std::nullopt);
  if (!dated || dated->code != ErrorCode::Ok) return dated;
  definition.set_revision(index_);
  if (activations_moved) {
    if (*stored) {
      const Instant now = get_time(command.now());
      auto left = leave_schedule(command.overdue(), now, (*stored)->definition, &state);
      if (!left) return fail(left.error());
    }
    definition.set_schedule_revision(index_);
    set_next_row(&state, command.next(), command.has_next());
  }
  if (command.is_restore()) merge_restored(command.restored(), &state);
  adopt_failure_options(*stored ? (*stored)->definition : store::JobDefinition::default_instance(),
                        definition, get_time(command.now()), &state);
  auto keyed = move_to_key(definition.uid(), old_key, definition.concurrency_key());
  if (!keyed || keyed->code != ErrorCode::Ok) return keyed;
  if (state.is_queued() && old_key != definition.concurrency_key()) {
    if (auto given = give_turns(definition, &state); !given) return fail(given.error());
  }
  put(keys::definition(definition.name()), definition);
  put_state(definition, &state, true);
  auto moved = move_to_parents(definition.name(), old_parents, model::parents_of(definition));
  if (!moved) return fail(moved.error());
  return accept(answer_of(std::move(definition), std::move(state)));
}

Result<raft::Outcome> Applier::delete_job(const store::DeleteJobCommand& command) {
  auto found = find_job(command.name());
  if (!found) return fail(found.error());
  if (!*found) return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  const store::JobDefinition& definition = (*found)->definition;
  if (command.expected_uid() != 0 && command.expected_uid() != definition.uid()) {
    return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  }
  if ((*found)->state.dependent_jobs_size() > 0) {
    return refuse(ErrorCode::Conflict,
                  "store: could not delete job with dependent jobs, delete children first");
  }
  const auto running = list_deleted_runs(**found);
  if (!running) return fail(running.error());
  if (auto erased = erase_job(definition); !erased) return fail(erased.error());
  for (const store::DeletedRun& run : running->list())
    changes_.push_back(DeletedRunChanged{run, true});
  return Outcome{};
}

Result<void> Applier::erase_job(const store::JobDefinition& definition) {
  const std::uint64_t uid = definition.uid();
  for (const std::string& prefix :
       {keys::executions_of(uid), keys::outputs_of(uid), keys::ledger_of(uid), keys::groups_of(uid),
        keys::versions_of(uid), keys::gatherings_of(uid), keys::backfilled_of(uid)}) {
    batch_.erase_range(prefix, keys::end_of(prefix));
  }
  batch_.erase(keys::definition(definition.name()));
  batch_.erase(keys::state(uid));
  batch_.erase(keys::name_of(uid));
  batch_.erase(keys::backfill(uid));
  batch_.erase(keys::backfill_times(uid));
  changes_.push_back(JobDeleted{uid, definition.name()});
  if (auto left = move_to_calendars(&definition, nullptr, std::nullopt); !left)
    return fail(left.error());
  if (auto left = move_to_key(uid, definition.concurrency_key(), ""); !left)
    return fail(left.error());
  return move_to_parents(definition.name(), model::parents_of(definition), {});
}

Result<raft::Outcome> Applier::toggle_job(const store::ToggleJobCommand& command) {
  auto found = find_job(command.name());
  if (!found) return fail(found.error());
  if (!*found) return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  store::JobDefinition& definition = (*found)->definition;
  const bool disable = command.wish() == store::ToggleJobCommand::FLIP
                           ? !definition.disabled()
                           : command.wish() == store::ToggleJobCommand::DISABLE;
  if (disable == definition.disabled()) return accept(answer_of(definition, (*found)->state));
  if (!disable && command.overdue().schedule_revision() != definition.schedule_revision()) {
    return refuse(ErrorCode::Conflict, kChangedMeanwhile);
  }
  auto left =
      leave_schedule(command.overdue(), get_time(command.now()), definition, &(*found)->state);
  if (!left) return fail(left.error());
  if (auto kept = keep_version(definition, &batch_); !kept) return fail(kept.error());
  if (auto marked = mark_runs_outdated((*found)->state); !marked) return fail(marked.error());
  copy_time(definition.mutable_changed_at(), command.now());
  definition.set_changed_by(command.by());
  definition.set_disabled(disable);
  if (!disable) {
    (*found)->state.clear_consecutive_failures();
    (*found)->state.clear_disabled_reason();
  }
  definition.set_revision(index_);
  definition.set_schedule_revision(index_);
  set_next_row(&(*found)->state, command.next_if_enabled(),
               !disable && command.has_next_if_enabled());
  put(keys::definition(definition.name()), definition);
  put_state(definition, &(*found)->state, true);
  return accept(answer_of(definition, (*found)->state));
}

// Finished executions go; those under way stay, since their results are still to come.
Result<raft::Outcome> Applier::delete_executions(const store::DeleteExecutionsCommand& command) {
  auto found = find_job(command.name());
  if (!found) return fail(found.error());
  if (!*found) return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  store::JobState& state = (*found)->state;
  const std::string rows = keys::executions_of(state.uid());
  const std::string outputs = keys::outputs_of(state.uid());
  batch_.erase_range(rows, keys::end_of(rows));
  batch_.erase_range(outputs, keys::end_of(outputs));
  state.set_execution_count(0);
  state.set_oldest_group(0);
  state.set_success_count(0);
  state.set_error_count(0);
  state.clear_last_success();
  state.clear_last_error();
  state.clear_last_missed();
  put_state((*found)->definition, &state);
  return Outcome{};
}

Result<raft::Outcome> Applier::record_recovery(const store::RecordRecoveryCommand& command) {
  auto stored = find<store::Recoveries>(std::string(keys::kRecoveries));
  if (!stored) return fail(stored.error());
  store::Recoveries recoveries = stored->value_or(store::Recoveries());
  *recoveries.add_list() = command.recovery();
  auto& list = *recoveries.mutable_list();
  if (list.size() > kRememberedRecoveries) list.erase(list.begin());
  put(std::string(keys::kRecoveries), recoveries);
  if (auto ended = abandon_backfills(command.recovery().at(), "an outage recovery"); !ended)
    return fail(ended.error());
  return Outcome{};
}

Result<raft::Outcome> Applier::set_pause(const store::SetPauseCommand& command) {
  auto state = cluster();
  if (!state) return fail(state.error());
  state->set_paused(command.paused());
  put(std::string(keys::kCluster), *state);
  changes_.push_back(PauseChanged{command.paused()});
  return Outcome{};
}

Result<raft::Outcome> Applier::set_next(const store::SetNextCommand& command) {
  auto found = find_job(command.uid());
  if (!found) return fail(found.error());
  if (!*found) return refuse(ErrorCode::NotFound, "the job was deleted");
  if ((*found)->definition.schedule_revision() != command.schedule_revision()) {
    return refuse(ErrorCode::Conflict, "the schedule was changed by another request");
  }
  auto& [definition, state] = **found;
  if (command.clock_went_back()) {
    const Instant now = get_time(command.now());
    const Instant next = get_time(state.next());
    if (state.has_next() && next <= now && next > get_time(state.last_instant()))
      return refuse(ErrorCode::Canceled, "the scheduled time is still due after the clock step");
    if (auto voided = void_future(&state, now); !voided) return fail(voided.error());
    // Launches that were planned with the old clock are refused.
    definition.set_schedule_revision(index_);
    put(keys::definition(definition.name()), definition);
  }
  set_next_row(&state, command.next(), command.has_next());
  put_state(definition, &state, command.clock_went_back());
  return Outcome{};
}

}  // namespace dkron::state
