// The result of an attempt and what follows from it: counters, status, retry, children, retention
// (spec engine 2.3 ExecutionDone, 5.6, 5.10). Status and follow-ups are decided exactly once, when
// the last target of a run is final; only the real result of an attempt that was given up as lost
// corrects the status afterwards.
#include <algorithm>

#include "core/state/applier.h"
#include "core/state/machine.h"
#include "domain/model/rows.h"
#include "domain/model/twin_messages.h"
#include "lib/base/assert.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;
using model::get_time;
using model::set_time;

namespace {

std::string_view status_of(const store::OpenGroup& group) {
  const auto successes = std::count_if(group.targets().begin(), group.targets().end(),
                                       [](const store::Target& t) { return t.success(); });
  if (successes == group.targets_size()) return "success";
  return successes == 0 ? "failed" : "partially_failed";
}

// A first success behind a failure. `status` of the run that ends now.
bool is_recovery(const store::JobState& state, std::string_view status) {
  return status == "success" && !state.status().empty() && state.status() != "success";
}

// Whether a child runs behind a parent's run that ended so.
bool follows(const store::JobDefinition& child, std::string_view status) {
  if (child.on_parent() == "always") return true;
  return (child.on_parent() == "failure") == (status != "success");
}

// A replaced run and a backfill run say nothing about how the job is doing now. They set no status
// and trigger no children.
bool speaks_for_job(const store::OpenGroup& group) {
  return !group.is_replaced() && group.kind() != store::OpenGroup::BACKFILL;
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

// Of an attempt that was given up as lost; a later one of the same target has the last word.
bool take_success(const store::DoneCommand& command, store::OpenGroup* group) {
  for (store::Target& target : *group->mutable_targets()) {
    if (target.node() != command.node() || target.attempt() != command.attempt()) continue;
    target.set_phase(store::Target::FINAL);
    target.set_success(true);
    target.clear_retry_at();
    return true;
  }
  return false;
}

}  // namespace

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
  if (group != nullptr) row.set_is_backfill(group->kind() == store::OpenGroup::BACKFILL);
  if (group != nullptr) row.set_root_group(group->root().group());
  if (command.has_exit_code()) row.set_exit_code(command.exit_code());
  row.set_timed_out(command.timed_out());
  if (command.success()) return row;
  row.set_canceled_by(command.canceled_by());
  if (group == nullptr) return row;
  for (const store::Target& target : group->targets()) {
    const bool is_it = target.node() == command.node() && target.attempt() == command.attempt();
    if (is_it && !target.canceled_by().empty()) row.set_canceled_by(target.canceled_by());
  }
  return row;
}

bool is_complete(const store::OpenGroup& group) {
  return std::all_of(group.targets().begin(), group.targets().end(),
                     [](const store::Target& t) { return t.phase() == store::Target::FINAL; });
}

Result<raft::Outcome> Applier::done(const store::DoneCommand& command) {
  auto found = find_runnable_job(command.uid());
  if (!found) return fail(found.error());
  if (!*found) {
    const auto was_listed = end_deleted_run(command);
    if (!was_listed) return fail(was_listed.error());
    // A refusal would be rolled back, so the proposer learns of the deletion from the message.
    return refuse(*was_listed ? ErrorCode::Ok : ErrorCode::NotFound,
                  "grpc: Received execution done for a deleted job");
  }
  const store::JobDefinition& definition = (*found)->parsed->definition;
  store::JobState& state = (*found)->state;
  const auto group = edit_group(command.uid(), command.group());
  if (!group) return fail(group.error());
  store::Target* target = nullptr;
  if (*group) {
    for (store::Target& t : *(*group)->mutable_targets()) {
      if (t.node() == command.node() && t.attempt() == command.attempt() &&
          t.phase() == store::Target::OPEN) {
        target = &t;
      }
    }
  }
  if (target == nullptr) {
    auto outcome = late_result(command, definition, *group, &state);
    if (!outcome) return outcome;
    // A snapshot restore can bring back a deleted job with its uid.
    if (auto ended = end_deleted_run(command); !ended) return fail(ended.error());
    return outcome;
  }

  store::Execution row = execution_row(command, definition.name(), *group);
  // A retry would run the new definition of a one-off job before its time.
  const bool is_superseded = definition.ephemeral() && (*group)->is_outdated();
  row.set_has_retry(!is_superseded && is_retried(definition, *target, row));
  if (auto stored = store_result(command, row, &state); !stored) return fail(stored.error());
  target->set_success(command.success());
  if (command.has_started_at()) *target->mutable_started_at() = command.started_at();
  if (row.has_retry()) {
    const Duration pause = definition.has_retry_pauses()
                               ? model::get_pauses(definition.retry_pauses())
                                     .before(command.attempt() + 1, command.chance())
                               : Duration(command.retry_delay_ns());
    const Instant due = get_time(command.now()) + pause;
    target->set_phase(store::Target::RETRY_PENDING);
    target->set_retry_pause_ns(pause.count());
    set_time(target->mutable_retry_at(), due);
    changes_.push_back(RetryScheduled{command.uid(), command.group(), command.node(),
                                      command.attempt() + 1, due, pause,
                                      definition.retry_node() == "other"});
  } else {
    target->set_phase(store::Target::FINAL);
  }
  const bool counts = is_complete(**group) && speaks_for_job(**group);
  changes_.push_back(AttemptFinished{command.uid(), model::to_execution(row, {}),
                                     is_complete(**group), false, row.has_retry(),
                                     counts && is_recovery(state, status_of(**group))});
  if (auto trimmed = trim_executions(command, definition, &state, row.is_backfill()); !trimmed)
    return fail(trimmed.error());
  return keep_or_complete(definition, **group, &state);
}

Result<raft::Outcome> Applier::keep_or_complete(const store::JobDefinition& definition,
                                                const store::OpenGroup& group,
                                                store::JobState* state) {
  if (is_complete(group)) {
    if (auto completed = complete_group(definition, group, state); !completed)
      return fail(completed.error());
  } else {
    put_group(group);
    if (auto given = give_turns(definition, state); !given) return fail(given.error());
    put_state(definition, state);
  }
  return Outcome{};
}

Result<void> Applier::store_result(const store::DoneCommand& command, const store::Execution& row,
                                   store::JobState* state) {
  const std::string key =
      keys::execution(command.uid(), command.group(), command.node(), command.attempt());
  auto present = batch_.get(key);
  if (!present) return fail(present.error());
  put(key, row);
  if (!command.output().empty()) {
    batch_.put(keys::output(command.uid(), command.group(), command.node(), command.attempt()),
               command.output());
  }
  if (!present->has_value()) state->set_execution_count(state->execution_count() + 1);
  // A run that newer ones have overtaken: its row lies before those that trimming has reached.
  if (command.group() < state->oldest_group()) state->set_oldest_group(command.group());
  return count_result(command, state);
}

// A run for which no node matched: a failed execution without node, so that people see it
// where they look (spec engine 5.2).
Result<void> Applier::record_without_node(std::int64_t group_number,
                                          const store::Time* scheduled_at, const store::Time& now,
                                          const store::JobDefinition& definition,
                                          store::LedgerRow::Reason reason, const std::string& why,
                                          store::JobState* state) {
  const auto cluster_state = cluster();
  if (!cluster_state) return fail(cluster_state.error());
  const bool has_cause = !why.empty() && cluster_version_of(*cluster_state) >= 4;
  store::DoneCommand done;
  done.set_uid(definition.uid());
  done.set_group(group_number);
  done.set_attempt(1);
  *done.mutable_finished_at() = now;
  *done.mutable_now() = now;
  done.set_output("no target nodes found to run job " + definition.name() +
                  (reason == store::LedgerRow::DRAINED ? ": all matching nodes are drained" : "") +
                  (has_cause ? " (" + why + ")" : ""));
  done.set_output_bytes(done.output().size());
  store::OpenGroup group;
  group.set_uid(definition.uid());
  group.set_group(group_number);
  if (scheduled_at != nullptr) *group.mutable_scheduled_at() = *scheduled_at;
  const store::Execution row = execution_row(done, definition.name(), &group);
  if (auto stored = store_result(done, row, state); !stored) return stored;
  state->set_status("failed");
  state->set_status_group(group_number);
  count_run(definition, group, false, state);
  changes_.push_back(AttemptFinished{definition.uid(), model::to_execution(row, {}), true});
  if (auto started = start_followers(definition, *state, group, "failed"); !started)
    return fail(started.error());
  return trim_executions(done, definition, state, false);
}

// A result for an attempt that is not open: a repetition (nothing to do), or the real result of one
// that was given up as lost. That one replaces the record, corrects the counters and is told like
// any other end. A success also counts for the run: while that is open, in place of the retry that
// waits; afterwards it corrects the status, if this run is the one that decided it. Children that
// were not started then are not started now: whoever looked after them knows of the failure.
Result<raft::Outcome> Applier::late_result(const store::DoneCommand& command,
                                           const store::JobDefinition& definition,
                                           store::OpenGroup* group, store::JobState* state) {
  const std::string key =
      keys::execution(command.uid(), command.group(), command.node(), command.attempt());
  auto row = find<store::Execution>(key);
  if (!row) return fail(row.error());
  if (!*row || !(*row)->lost() || command.lost()) return Outcome{};
  store::Execution replacement = execution_row(command, definition.name(), nullptr);
  if ((*row)->has_scheduled_at()) *replacement.mutable_scheduled_at() = (*row)->scheduled_at();
  if ((*row)->has_inputs()) *replacement.mutable_inputs() = (*row)->inputs();
  replacement.set_repeats((*row)->repeats());
  replacement.set_root_group((*row)->root_group());
  replacement.set_is_backfill((*row)->is_backfill());
  if (!command.success() && !(*row)->canceled_by().empty())
    replacement.set_canceled_by((*row)->canceled_by());
  const bool ends_run = command.success() && group != nullptr && take_success(command, group);
  replacement.set_has_retry((*row)->has_retry() && !ends_run);
  put(key, replacement);
  batch_.put(keys::output(command.uid(), command.group(), command.node(), command.attempt()),
             command.output());
  state->set_error_count(std::max(0, state->error_count() - 1));
  if (auto counted = count_day(get_time((*row)->finished_at()), 0, -1, get_time(command.now()));
      !counted) {
    return fail(counted.error());
  }
  if (auto counted = count_result(command, state); !counted) return fail(counted.error());
  const bool complete = group == nullptr || is_complete(*group);
  if (group == nullptr && replacement.is_backfill()) {
    if (auto corrected = correct_backfill_run(command.uid(), replacement); !corrected)
      return fail(corrected.error());
  }
  bool recovers = false;
  if (group == nullptr && state->status_group() == command.group()) {
    auto status = recorded_status(command.uid(), command.group());
    if (!status) return fail(status.error());
    recovers = is_recovery(*state, *status);
    state->set_status(*status);
    if (*status == "success") count_success(definition, state);
  } else if (group != nullptr && complete && speaks_for_job(*group)) {
    recovers = is_recovery(*state, status_of(*group));
  }
  changes_.push_back(AttemptFinished{command.uid(), model::to_execution(replacement, {}), complete,
                                     true, false, recovers});
  if (group != nullptr) return keep_or_complete(definition, *group, state);
  put_state(definition, state);
  return Outcome{};
}

// Of a run that is over, from its executions: those that no other attempt has replaced count.
Result<std::string> Applier::recorded_status(std::uint64_t uid, std::int64_t group) {
  store::OpenGroup run;
  bool readable = true;
  const std::string rows = keys::executions_from(uid, group);
  auto scanned =
      batch_.scan(rows, keys::end_of(rows), [&](std::string_view, std::string_view value) {
        store::Execution row;
        readable = row.ParseFromArray(value.data(), static_cast<int>(value.size()));
        if (readable && !row.has_retry()) run.add_targets()->set_success(row.success());
        return readable;
      });
  if (!scanned) return fail(scanned.error());
  if (!readable) return fail(ErrorCode::Corrupt, "store: unreadable execution row");
  return std::string(status_of(run));
}

Result<void> Applier::count_result(const store::DoneCommand& command, store::JobState* state) {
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
  return count_day(finished, command.success() ? 1 : 0, command.success() ? 0 : 1,
                   get_time(command.now()));
}

// Old days go when a new one begins. How old they are is measured from `now`, the leader's clock:
// `day` is told by a node, and one whose clock is years ahead must not wipe out the history.
Result<void> Applier::count_day(Instant day, int successes, int failures, Instant now) {
  const std::string key = keys::statistics(day);
  auto row = find<store::DailyStatistics>(key);
  if (!row) return fail(row.error());
  const bool new_day = !*row;
  store::DailyStatistics statistics = row->value_or(store::DailyStatistics());
  const auto add = [](std::uint64_t value, int delta) {
    return delta < 0 && value == 0 ? 0 : value + static_cast<std::uint64_t>(delta);
  };
  statistics.set_success_count(add(statistics.success_count(), successes));
  statistics.set_failed_count(add(statistics.failed_count(), failures));
  put(key, statistics);
  if (new_day && !now.is_zero()) {
    batch_.erase_range("d/", keys::statistics(now - hours(24 * kStatisticsDays)));
  }
  return {};
}

Result<void> Applier::close_group(const store::JobDefinition& definition,
                                  const store::OpenGroup& group, store::JobState* state) {
  erase_group(group);
  DK_ASSERT(state->open_groups() > 0);
  state->set_open_groups(state->open_groups() - 1);
  if (speaks_for_job(group)) {
    state->set_status(std::string(status_of(group)));
    state->set_status_group(group.group());
  }
  if (group.kind() == store::OpenGroup::BACKFILL) {
    if (auto ended = end_backfill_run(group, status_of(group), *state); !ended) return ended;
  }
  if (auto given = give_turns(definition, state); !given) return given;
  put_state(definition, state);
  return {};
}

Result<void> Applier::complete_group(const store::JobDefinition& definition,
                                     const store::OpenGroup& group, store::JobState* state) {
  const std::string_view status = status_of(group);
  const bool runs_again = state->is_queued();
  if (speaks_for_job(group)) count_run(definition, group, status == "success", state);
  if (auto closed = close_group(definition, group, state); !closed) return closed;
  if (speaks_for_job(group)) {
    const auto has_followers = start_followers(definition, *state, group, status);
    if (!has_followers) return fail(has_followers.error());
    if (*has_followers) return {};
  }
  if (status != "success" || state->dependent_jobs_size() > 0 || runs_again) return {};
  // Another run of the job may still be under way; then the last one to succeed deletes it.
  if (!definition.ephemeral() || state->open_groups() > 0 || group.is_outdated()) return {};
  if (auto told = tell_last(definition, *state, group.group()); !told) return told;
  return erase_job(definition);
}

// Children that run behind such an end of their parent.
Result<bool> Applier::start_followers(const store::JobDefinition& definition,
                                      const store::JobState& state, const store::OpenGroup& group,
                                      std::string_view status) {
  store::FollowUp follow_up;
  store::Root root = group.root();
  if (!group.has_root()) {
    root.set_uid(group.uid());
    root.set_group(group.group());
  }
  for (const std::string& name : state.dependent_jobs()) {
    const auto child = find<store::JobDefinition>(keys::definition(name));
    if (!child) return fail(child.error());
    if (!*child || !follows(**child, status)) continue;
    const auto is_ready = gather(**child, definition.name(), root);
    if (!is_ready) return fail(is_ready.error());
    if (*is_ready) follow_up.add_children(name);
  }
  const bool has_followers = follow_up.children_size() > 0;
  if (has_followers) {
    follow_up.set_uid(group.uid());
    follow_up.set_group(group.group());
    follow_up.set_job_name(definition.name());
    *follow_up.mutable_root() = root;
    put(keys::follow_up(group.uid(), group.group()), follow_up);
    changes_.push_back(FollowUpOpened{std::move(follow_up)});
  }
  return has_followers;
}

// Whoever is told of the run finds neither the job nor its output any more.
Result<void> Applier::tell_last(const store::JobDefinition& definition,
                                const store::JobState& state, std::int64_t group) {
  for (Change& change : changes_) {
    auto* finished = std::get_if<AttemptFinished>(&change);
    if (finished == nullptr || finished->uid != definition.uid() ||
        finished->execution.group != group)
      continue;
    model::Execution& run = finished->execution;
    auto output = batch_.get(keys::output(definition.uid(), run.group, run.node_name, run.attempt));
    if (!output) return fail(output.error());
    run.output = std::move(*output).value_or("");
    finished->last_of = std::make_shared<const model::Job>(model::to_job(definition, state));
  }
  return {};
}

// Keeps the newest executions. Trims once a quarter too many are there, from the oldest group on;
// rows of runs under way are not written before their end, so none of them can be hit. Groups are
// times: those of a clock that was far ahead would count as the newest for long, and go first.
Result<void> Applier::trim_executions(const store::DoneCommand& newest,
                                      const store::JobDefinition& definition,
                                      store::JobState* state, bool is_backfill) {
  const std::uint32_t wanted = std::min(definition.keep_executions(), model::kKeepExecutionsLimit);
  const std::uint32_t keep = wanted == 0 ? kDefaultKeepExecutions : wanted;
  if (state->execution_count() <= keep + std::max(keep / 4, 1U)) return {};
  if (is_backfill) {
    if (auto erased = erase_backfill_executions(keep, state); !erased) return erased;
  }
  const Instant present =
      std::max(get_time(newest.now()), Instant::from_unix_nanos(newest.group()));
  const Duration ahead = (present + kClockBack) - Instant::from_unix(0);
  if (auto erased = erase_executions(ahead.count(), keep, state); !erased)
    return fail(erased.error());
  const auto oldest = erase_executions(state->oldest_group(), keep, state);
  if (!oldest) return fail(oldest.error());
  state->set_oldest_group(*oldest);
  return {};
}

// From the group `from` on, until `keep` are left. Gives the group at which it stopped.
Result<std::int64_t> Applier::erase_executions(std::int64_t from, std::uint32_t keep,
                                               store::JobState* state) {
  const std::size_t excess = state->execution_count() - keep;
  std::vector<std::string> doomed;
  store::Execution row;
  bool readable = true;
  auto scanned = batch_.scan(
      keys::executions_from(state->uid(), from), keys::end_of(keys::executions_of(state->uid())),
      [&](std::string_view key, std::string_view value) {
        readable = row.ParseFromArray(value.data(), static_cast<int>(value.size()));
        if (doomed.size() == excess || !readable) return false;
        doomed.emplace_back(key);
        return true;
      });
  if (!scanned) return fail(scanned.error());
  if (!readable) return fail(ErrorCode::Corrupt, "store: unreadable execution row");
  for (std::string& key : doomed) {
    batch_.erase(key);
    key[0] = 'o';  // The output lies under the same key with another first letter.
    batch_.erase(key);
  }
  state->set_execution_count(state->execution_count() - static_cast<std::uint32_t>(doomed.size()));
  return row.group();
}

}  // namespace dkron::state
