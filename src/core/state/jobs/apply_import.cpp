// Imports what a job has done in another cluster.
//
// The only change that is published is JobChanged, so nothing is notified or processed, and no
// retry or dependent job starts.
#include <algorithm>
#include <limits>

#include "core/state/history/rules.h"
#include "core/state/index/rules.h"
#include "core/state/jobs/rules.h"
#include "core/state/runs/rules.h"
#include "core/state/views.h"
#include "domain/model/imported_history.h"
#include "domain/model/rows.h"
#include "migration.pb.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

using model::get_time;
using model::set_time;

constexpr const char* kScheduleChangedDuringImport =
    "the job was changed by another request; try again";

// Checks the limits, and fills in what Dkron 4 leaves out of a run that never started.
Result<void> complete_imported_executions(store::ImportHistoryCommand* command) {
  if (static_cast<std::size_t>(command->executions_size()) > model::kImportedExecutionsLimit)
    return fail(ErrorCode::TooLarge, "a request can import at most 100 executions; split it");
  std::size_t output_bytes = 0;
  for (store::ImportedExecution& execution : *command->mutable_executions()) {
    store::Execution& row = *execution.mutable_row();
    if (!row.has_finished_at()) return invalid("an imported execution needs finished_at");
    if (row.node().size() > model::kNameLimitBytes || row.node().contains('\0'))
      return invalid("node_name must have at most 255 bytes, and no NUL");
    if (!row.has_started_at()) *row.mutable_started_at() = row.finished_at();
    if (row.group() <= 0) row.set_group(get_time(row.started_at()).unix_nanos());
    if (row.group() <= 0) return invalid("an imported execution needs a positive group");
    row.set_job_name(command->name());
    row.set_output_bytes(execution.output().size());
    output_bytes += execution.output().size();
  }
  if (output_bytes > model::kImportedOutputLimitBytes)
    return fail(ErrorCode::TooLarge, "a request can import at most 512 KiB of output; split it");
  return {};
}

// `decided`: the newest scheduled time that has an outcome here; nothing up to it may run again.
void plan_imported_schedule(model::Job job, const cron::Schedule& schedule, Instant decided,
                            store::ImportHistoryCommand* command) {
  const bool enables = command->has_enable_after() && job.disabled;
  const bool is_every = schedule.kind() == cron::Schedule::Kind::Every;
  const bool has_phase = is_every && command->has_phase();
  // A job that has been due here keeps its own phase.
  if (!enables && (!has_phase || !decided.is_zero())) return;
  const Instant from =
      std::max(get_time(enables ? command->enable_after() : command->now()), decided);
  if (has_phase) {
    job.last_instant =
        model::newest_in_phase(get_time(command->phase()), schedule.interval(), from);
  } else if (!is_every) {
    job.last_instant = from;
  }
  job.disabled = job.disabled && !enables;
  if (const Instant next = model::next_activation(job, schedule, from); !next.is_zero())
    set_time(command->mutable_next(), next);
  if (const Instant last = std::max(job.last_instant, decided); !last.is_zero())
    set_time(command->mutable_last_instant(), last);
}

Instant newest_result(const store::JobState& state) {
  return std::max(get_time(state.last_success()), get_time(state.last_error()));
}

void merge_imported_results(const store::JobState& results, store::JobState* state) {
  const bool is_newer = newest_result(results) > newest_result(*state);
  if (!results.status().empty() && (is_newer || state->status().empty()))
    state->set_status(results.status());
  state->set_success_count(std::max(state->success_count(), results.success_count()));
  state->set_error_count(std::max(state->error_count(), results.error_count()));
  if (get_time(results.last_success()) > get_time(state->last_success()))
    *state->mutable_last_success() = results.last_success();
  if (get_time(results.last_error()) > get_time(state->last_error()))
    *state->mutable_last_error() = results.last_error();
}

void count_imported(bool is_success, store::JobState* state) {
  constexpr std::int32_t kHighest = std::numeric_limits<std::int32_t>::max() - 1;
  if (is_success) {
    state->set_success_count(std::min(state->success_count(), kHighest) + 1);
  } else {
    state->set_error_count(std::min(state->error_count(), kHighest) + 1);
  }
}

// Sets the phase and enables the job, as far as the command asks. Refuses an unknown job.
Result<Outcome> move_imported_schedule(Txn& txn, const store::ImportHistoryCommand& command) {
  DK_ASSIGN(auto found, txn.find_job(command.name()));
  if (!found) return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  auto& [definition, state] = *found;
  const bool enables = command.has_enable_after() && definition.disabled();
  if (!enables && !command.has_last_instant()) return Outcome{};
  const bool is_overtaken = command.has_last_instant() && state.ledger_rows() > 0 &&
                            get_time(state.last_instant()) > get_time(command.last_instant());
  if (is_overtaken || definition.schedule_revision() != command.schedule_revision())
    return refuse(ErrorCode::Conflict, kScheduleChangedDuringImport);
  if (command.has_last_instant()) *state.mutable_last_instant() = command.last_instant();
  if (!enables && command.has_next()) DK_TRY(set_next_time(txn, &state, command.next()));
  txn.put(store::keys::state(state.uid()), state);
  if (!enables) return Outcome{};
  store::ToggleJobCommand toggle;
  toggle.set_name(command.name());
  toggle.set_wish(store::ToggleJobCommand::ENABLE);
  toggle.set_by(command.by());
  *toggle.mutable_now() = command.now();
  toggle.mutable_overdue()->set_schedule_revision(command.schedule_revision());
  if (command.has_next()) *toggle.mutable_next_if_enabled() = command.next();
  return apply_toggle_job(txn, toggle);
}

// False if the execution is known, or too old to keep.
Result<bool> add_imported_execution(Txn& txn, const store::ImportedExecution& execution,
                                    store::JobState* state) {
  const store::Execution& row = execution.row();
  // Retention has passed this group, so a repeated import must not bring it back or count it.
  if (state->oldest_group() != 0 && row.group() <= state->oldest_group()) return false;
  const auto key_of = [&](std::uint32_t attempt) {
    return store::keys::execution(state->uid(), row.group(), row.node(), attempt);
  };
  DK_ASSIGN(const auto present, txn.batch().get(key_of(row.attempt())));
  if (present.has_value()) return false;
  txn.put(key_of(row.attempt()), row);
  if (!execution.output().empty()) {
    txn.batch().put(store::keys::output(state->uid(), row.group(), row.node(), row.attempt()),
                    execution.output());
  }
  state->set_execution_count(state->execution_count() + 1);
  if (row.attempt() <= 1) return true;
  DK_ASSIGN(auto before, txn.find<store::Execution>(key_of(row.attempt() - 1)));
  if (before) {
    before->set_has_retry(true);
    txn.put(key_of(row.attempt() - 1), *before);
  }
  return true;
}

}  // namespace

Result<void> prepare_import_history(const PrepareContext& context,
                                    store::ImportHistoryCommand* command) {
  DK_TRY(complete_imported_executions(command));
  if (command->results().status().size() > model::kNameLimitBytes)
    return invalid("status must have at most 255 bytes");
  set_time(command->mutable_now(), context.now);
  command->set_by(context.by);
  command->clear_last_instant();
  command->clear_next();
  if (get_time(command->enable_after()) > context.now + minutes(1))
    return invalid("enable_after is more than a minute ahead; use the job's starts_at instead");
  DK_ASSIGN(const auto job, state::find_job(context.reader, command->name()));
  if (!job) return fail(ErrorCode::NotFound, "job " + command->name() + " not found");
  command->set_schedule_revision(job->schedule_revision);
  if (job->is_child() || (!command->has_phase() && !command->has_enable_after())) return {};
  DK_ASSIGN(const auto schedule, model::parse_schedule(*job, context.server_zone));
  DK_ASSIGN(const auto bytes, context.reader.get(store::keys::state(job->uid)));
  store::JobState row;
  row.ParseFromString(bytes.value_or(""));
  // Without ledger rows, last_instant comes from an earlier import.
  plan_imported_schedule(*job, schedule, row.ledger_rows() > 0 ? job->last_instant : Instant(),
                         command);
  return {};
}

Result<Outcome> apply_import_history(Txn& txn, const store::ImportHistoryCommand& command) {
  DK_TRY_RULE(move_imported_schedule(txn, command));
  DK_ASSIGN(auto found, txn.find_job(command.name()));
  auto& [definition, state] = *found;
  store::ImportHistoryAnswer answer;
  store::DoneCommand newest;
  *newest.mutable_now() = command.now();
  for (const store::ImportedExecution& execution : command.executions()) {
    DK_ASSIGN(const auto is_new, add_imported_execution(txn, execution, &state));
    if (!is_new) continue;
    answer.set_added_executions(answer.added_executions() + 1);
    if (command.adds_to_counters()) count_imported(execution.row().success(), &state);
  }
  if (answer.added_executions() > 0)
    DK_TRY(mark_run_index_incomplete(txn, model::get_time(command.now())));
  merge_imported_results(command.results(), &state);
  DK_TRY(trim_executions(txn, newest, definition, &state, false));
  txn.put_state(definition, &state);
  return accept(answer);
}

}  // namespace dkron::state
