// Backfills: running a job for a range of past scheduled times.
//
// The times are fixed when the backfill starts. Each run is committed together with the position
// in that list, so a new leader continues at the next time and none runs twice.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/state/applier.h"
#include "core/state/backfill/backfill_plan.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

raft::Outcome accept_backfill(const store::Backfill& backfill) {
  store::BackfillAnswer answer;
  answer.set_id(backfill.id());
  return accept(answer);
}

void mark_canceled(const store::Time& now, const std::string& by, store::Backfill* backfill) {
  backfill->set_status(store::Backfill::CANCELED);
  backfill->set_canceled_by(by);
  *backfill->mutable_finished_at() = now;
}

std::string why_nothing_to_run(const store::StartBackfillCommand& command,
                               const BackfillPlan& plan) {
  std::string text = "job " + command.name() + " has no " +
                     (command.request().missed_only() ? "missed" : "scheduled") +
                     " times to run in this range";
  for (const std::string& warning : plan.warnings) text.append("; ").append(warning);
  return text;
}

}  // namespace

Result<void> Applier::prepare_start_backfill(const PrepareContext& context,
                                             store::StartBackfillCommand* command) {
  const auto job = state::find_job(context.reader, command->name());
  if (!job) return fail(job.error());
  if (!*job) return fail(ErrorCode::NotFound, "job " + command->name() + " not found");
  const auto previous = find_backfill(context.reader, (*job)->uid);
  if (!previous) return fail(previous.error());
  if (*previous &&
      ((*previous)->status() == store::Backfill::RUNNING || running_of(**previous) > 0)) {
    return fail(
        ErrorCode::Conflict,
        "job " + command->name() +
            " already has a backfill in progress; wait for it, or run `dkron job backfill " +
            command->name() + " --cancel`");
  }
  const auto plan =
      plan_backfill(context.reader, **job, command->request(), context.server_zone, context.now);
  if (!plan) return fail(plan.error());
  if (plan->times.empty()) return invalid(why_nothing_to_run(*command, *plan));
  command->set_uid((*job)->uid);
  command->set_previous_id(*previous ? (*previous)->id() : 0);
  *command->mutable_times() = encode_times(plan->times);
  command->mutable_warnings()->Assign(plan->warnings.begin(), plan->warnings.end());
  model::set_time(command->mutable_now(), context.now);
  command->set_by(context.by);
  return {};
}

Result<void> Applier::prepare_cancel_backfill(const PrepareContext& context,
                                              store::CancelBackfillCommand* command) {
  model::set_time(command->mutable_now(), context.now);
  command->set_by(context.by.empty() ? "unknown" : context.by);
  return {};
}

Result<raft::Outcome> Applier::start_backfill(const store::StartBackfillCommand& command) {
  const auto job = find_job(command.uid());
  if (!job) return fail(job.error());
  if (!*job) return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  const auto previous = find_backfill(batch_, command.uid());
  if (!previous) return fail(previous.error());
  if ((*previous ? (*previous)->id() : 0) != command.previous_id())
    return refuse(ErrorCode::Conflict, "another request has just started a backfill of this job");
  const auto total = static_cast<std::uint32_t>(command.times().steps_ns_size());
  if (total == 0 || total > kBackfillTimesLimit)
    return refuse(ErrorCode::InvalidArgument, "the backfill has no times, or too many");
  if (auto trimmed = trim_backfilled(command.uid(), kBackfilledRowsLimit - total); !trimmed)
    return fail(trimmed.error());
  store::Backfill backfill;
  backfill.set_uid(command.uid());
  // Unique for this job even after a restore, which brings the IDs of another log.
  backfill.set_id(std::max(index_, command.previous_id() + 1));
  *backfill.mutable_request() = command.request();
  backfill.set_total(total);
  *backfill.mutable_started_at() = command.now();
  backfill.set_started_by(command.by());
  *backfill.mutable_warnings() = command.warnings();
  put(store::keys::backfill_times(command.uid()), command.times());
  put_backfill(backfill);
  return accept_backfill(backfill);
}

Result<raft::Outcome> Applier::cancel_backfill(const store::CancelBackfillCommand& command) {
  auto job = find_job(command.name());
  if (!job) return fail(job.error());
  if (!*job) return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  auto& [definition, state] = **job;
  auto backfill = find_backfill(batch_, state.uid());
  if (!backfill) return fail(backfill.error());
  if (!*backfill || (*backfill)->status() != store::Backfill::RUNNING)
    return refuse(ErrorCode::NotFound, "job " + command.name() + " has no backfill in progress");
  mark_canceled(command.now(), command.by(), &**backfill);
  put_backfill(**backfill);
  auto groups = groups_to_outlive(state);
  if (!groups) return fail(groups.error());
  store::CancelRunsCommand cancel;
  cancel.set_uid(state.uid());
  cancel.set_by(command.by());
  for (store::OpenGroup& group : *groups) {
    if (group.kind() != store::OpenGroup::BACKFILL) continue;
    if (auto canceled = cancel_targets(cancel, definition.name(), &group); !canceled)
      return fail(canceled.error());
    if (auto kept = keep_or_complete(definition, group, &state); !kept) return kept;
  }
  return accept_backfill(**backfill);
}

Result<raft::Outcome> Applier::backfill_run(const store::BackfillRunCommand& command) {
  auto job = find_job(command.uid());
  if (!job) return fail(job.error());
  if (!*job) return refuse(ErrorCode::NotFound, "the job was deleted");
  auto& [definition, state] = **job;
  auto found = find_backfill(batch_, command.uid());
  if (!found) return fail(found.error());
  if (!*found || (*found)->id() != command.id() || !has_pending(**found) ||
      (*found)->launched() != command.position())
    return refuse(ErrorCode::Conflict, "this is not the next time of the backfill");
  store::Backfill& backfill = **found;
  const auto pause = read_scheduler_pause(batch_);
  if (!pause) return fail(pause.error());
  if (*pause) return refuse(ErrorCode::Unavailable, "the scheduler is paused");
  const auto is_free = has_no_rival(definition, state);
  if (!is_free) return fail(is_free.error());
  if (!*is_free || running_of(backfill) >= backfill.request().parallel())
    return refuse(ErrorCode::Unavailable, "another run must finish first");
  std::vector<RunTarget> targets = targets_of(command);
  if (targets.empty()) return refuse_without_target(definition.name());
  if (auto usable = check_not_drained(targets, {}); !usable || usable->code != ErrorCode::Ok)
    return usable;

  store::OpenGroup group;
  group.set_group(command.group());
  group.set_kind(store::OpenGroup::BACKFILL);
  *group.mutable_scheduled_at() = command.scheduled_at();
  auto opened = open_group(definition, &state, std::move(group), std::move(targets), false);
  if (!opened || opened->code != ErrorCode::Ok) return opened;
  store::BackfilledRun run;
  run.set_group(command.group());
  put(store::keys::backfilled(command.uid(), model::get_time(command.scheduled_at())), run);
  backfill.set_launched(backfill.launched() + 1);
  put_state(definition, &state);
  put_backfill(backfill);
  return Outcome{};
}

// False while a run that the job's concurrency excludes is in progress, queued or about to start.
Result<bool> Applier::has_no_rival(const store::JobDefinition& definition,
                                   const store::JobState& state) {
  if (definition.concurrency().empty() || definition.concurrency() == "allow") return true;
  const auto deleted = find_deleted_rivals(definition);
  if (!deleted) return fail(deleted.error());
  if (deleted->list_size() > 0) return false;
  const auto rivals = rivals_of(definition, state);
  if (!rivals) return fail(rivals.error());
  for (const FoundJob& rival : *rivals) {
    bool has_turn = false;  // The row of a turn has a negative group; see open_turn().
    const auto scanned = batch_.scan(store::keys::follow_up(rival.state.uid(), INT64_MIN),
                                     store::keys::follow_up(rival.state.uid(), 0),
                                     [&has_turn](std::string_view, std::string_view) {
                                       has_turn = true;
                                       return false;
                                     });
    if (!scanned) return fail(scanned.error());
    if (has_turn || rival.state.is_queued() || rival.state.open_groups() > 0) return false;
  }
  return true;
}

Result<void> Applier::end_backfill_run(const store::OpenGroup& group, std::string_view status,
                                       const store::JobState& state) {
  const bool has_succeeded = status == "success";
  const bool is_canceled = std::ranges::any_of(
      group.targets(), [](const store::Target& target) { return !target.canceled_by().empty(); });
  store::BackfilledRun run;
  run.set_group(group.group());
  run.set_result(std::string(is_canceled && !has_succeeded ? "cancelled" : status));
  put(store::keys::backfilled(group.uid(), model::get_time(group.scheduled_at())), run);

  auto found = find_backfill(batch_, group.uid());
  if (!found) return fail(found.error());
  if (!*found) return {};
  store::Backfill& backfill = **found;
  if (has_succeeded) {
    backfill.set_succeeded(backfill.succeeded() + 1);
  } else {
    backfill.set_failed(backfill.failed() + 1);
  }
  if (backfill.status() == store::Backfill::RUNNING && !has_pending(backfill) &&
      running_of(backfill) == 0) {
    backfill.set_status(store::Backfill::COMPLETED);
    *backfill.mutable_finished_at() = has_succeeded ? state.last_success() : state.last_error();
  }
  put_backfill(backfill);
  return {};
}

// The real result of a lost attempt has arrived after its run was recorded as failed.
Result<void> Applier::correct_backfill_run(std::uint64_t uid, const store::Execution& execution) {
  const std::string key = store::keys::backfilled(uid, model::get_time(execution.scheduled_at()));
  auto run = find<store::BackfilledRun>(key);
  if (!run) return fail(run.error());
  if (!*run || (*run)->group() != execution.group() || (*run)->result() == "success") return {};
  const auto status = recorded_status(uid, execution.group());
  if (!status) return fail(status.error());
  if (*status != "success") return {};
  (*run)->set_result(*status);
  put(key, **run);
  auto backfill = find_backfill(batch_, uid);
  if (!backfill) return fail(backfill.error());
  if (!*backfill || (*backfill)->failed() == 0 ||
      Instant::from_unix_nanos(execution.group()) < model::get_time((*backfill)->started_at()))
    return {};
  (*backfill)->set_failed((*backfill)->failed() - 1);
  (*backfill)->set_succeeded((*backfill)->succeeded() + 1);
  put_backfill(**backfill);
  return {};
}

Result<void> Applier::abandon_backfills(const store::Time& now, const std::string& by) {
  auto running = list_running_backfills(batch_);
  if (!running) return fail(running.error());
  for (store::Backfill& backfill : *running) {
    mark_canceled(now, by, &backfill);
    put_backfill(backfill);
  }
  return {};
}

// Keeps the rows of the most recent runs.
Result<void> Applier::trim_backfilled(std::uint64_t uid, std::size_t keep) {
  const auto runs = list_backfilled_runs(batch_, uid);
  if (!runs) return fail(runs.error());
  if (runs->size() <= keep) return {};
  std::vector<std::pair<std::int64_t, Instant>> by_launch;
  for (const auto& [time, run] : *runs) by_launch.emplace_back(run.group(), time);
  std::ranges::sort(by_launch);
  by_launch.resize(runs->size() - keep);
  for (const auto& [group, time] : by_launch) batch_.erase(store::keys::backfilled(uid, time));
  return {};
}

// Erases the oldest executions of backfills beyond half of `keep`, until at most `keep` executions
// are left. This keeps a long backfill from displacing all regular runs.
Result<void> Applier::erase_backfill_executions(std::uint32_t keep, store::JobState* state) {
  std::vector<std::string> backfilled;
  const std::string rows = store::keys::executions_of(state->uid());
  auto scanned = batch_.scan(
      rows, store::keys::end_of(rows), [&backfilled](std::string_view key, std::string_view value) {
        store::Execution row;
        if (row.ParseFromArray(value.data(), static_cast<int>(value.size())) && row.is_backfill())
          backfilled.emplace_back(key);
        return true;
      });
  if (!scanned) return scanned;
  const std::size_t share = (keep + 1) / 2;
  for (std::size_t i = 0; i + share < backfilled.size() && state->execution_count() > keep; ++i) {
    batch_.erase(backfilled[i]);
    batch_.erase(backfilled[i].replace(0, 1, "o"));
    state->set_execution_count(state->execution_count() - 1);
  }
  return {};
}

void Applier::put_backfill(const store::Backfill& backfill) {
  put(store::keys::backfill(backfill.uid()), backfill);
  if (!has_pending(backfill)) batch_.erase(store::keys::backfill_times(backfill.uid()));
  changes_.emplace_back(BackfillChanged{backfill.uid(), has_pending(backfill)});
}

}  // namespace dkron::state
