// Backfills: running a job for a range of past scheduled times.
//
// The times are listed when the backfill starts. Each run is committed together with the position
// in that list, so a new leader continues at the next time and none runs twice.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/state/backfill/backfill_plan.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/backfill/lost_times.h"
#include "core/state/backfill/rules.h"
#include "core/state/runs/late_outcome.h"
#include "core/state/runs/no_start.h"
#include "core/state/runs/open_run.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/runs/start_run.h"
#include "core/state/runs/unmet_need.h"
#include "core/state/start/need_status.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

constexpr ClusterVersion kShrinkingCatchUpVersion = 11;
constexpr std::uint32_t kNamedTimes = 10;  // Of those that a backfill skips.
constexpr int kWarningsLimit = 20;

Outcome accept_backfill(const store::Backfill& backfill) {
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

// The row for this run of the time. It remembers what earlier backfills have done.
Result<store::BackfilledRun> next_backfilled_run(Txn& txn, std::uint64_t uid,
                                                 const store::Time& time, std::int64_t group) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto earlier,
            txn.find<store::BackfilledRun>(store::keys::backfilled(uid, model::get_time(time))));
  store::BackfilledRun run;
  run.set_group(group);
  if (!earlier || version < kUnstartedRunsVersion) return run;
  if (earlier->group() == group) return *earlier;
  run.set_has_run_before(work_of(*earlier) == Work::Started);
  run.set_may_have_run_before(work_of(*earlier) == Work::Unknown);
  return run;
}

void put_backfill(Txn& txn, const store::Backfill& backfill) {
  txn.put(store::keys::backfill(backfill.uid()), backfill);
  if (!has_pending(backfill)) txn.batch().erase(store::keys::backfill_times(backfill.uid()));
  txn.publish(BackfillChanged{backfill.uid(), has_pending(backfill)});
}

void put_or_complete(Txn& txn, const store::Time& now, store::Backfill* backfill) {
  if (backfill->status() == store::Backfill::RUNNING && !has_pending(*backfill) &&
      running_of(*backfill) == 0) {
    backfill->set_status(store::Backfill::COMPLETED);
    *backfill->mutable_finished_at() = now;
  }
  put_backfill(txn, *backfill);
}

// A time can leave a catch-up after the leader has read it.
Result<bool> is_next_time(Txn& txn, const store::Backfill& backfill,
                          const store::BackfillRunCommand& command) {
  if (backfill.id() != command.id() || !has_pending(backfill) ||
      backfill.launched() != command.position())
    return false;
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kShrinkingCatchUpVersion || !backfill.request().missed_only()) return true;
  DK_ASSIGN(const auto times, read_backfill_times(txn.batch(), backfill.uid()));
  return command.position() < times.size() &&
         times[command.position()] == model::get_time(command.scheduled_at());
}

void count_time_of(Txn& txn, bool has_succeeded, const store::Time& now,
                   store::Backfill* backfill) {
  if (has_succeeded) {
    backfill->set_succeeded(backfill->succeeded() + 1);
  } else {
    backfill->set_failed(backfill->failed() + 1);
  }
  put_or_complete(txn, now, backfill);
}

// The job itself does not run, but what would delay its run delays this too.
Result<Outcome> launch_at_step(Txn& txn, const store::BackfillRunCommand& command,
                               const FoundJob& job, const StartRequest& request,
                               store::Backfill* backfill) {
  DK_ASSIGN(const auto facts, read_start_facts(txn.batch(), job.definition, job.state, request));
  const Verdict verdict = may_start(facts, request);
  if (!verdict.starts()) return refusal_of(verdict, request.kind, job.state);
  backfill->set_launched(backfill->launched() + 1);
  put_backfill(txn, *backfill);
  DK_TRY(call_hooks(&Hooks::backfill_started_at_step, txn, *backfill, command));
  return Outcome{};
}

// The time counts as failed. It gets no row, so a catch-up still offers it.
Result<Outcome> skip_for_needs(Txn& txn, const FoundJob& job, const StartRequest& request,
                               Instant time, const store::NeedStatus& unmet,
                               store::Backfill* backfill) {
  DK_ASSIGN(const auto facts, read_start_facts(txn.batch(), job.definition, job.state, request));
  const Verdict verdict = may_start(facts, request);
  if (verdict.action != Verdict::Action::Skip) return refusal_of(verdict, request.kind, job.state);
  if (backfill->skipped() == 0) DK_TRY(report_unmet_need(txn, job.state, unmet, time, request.now));
  if (backfill->skipped() < kNamedTimes) {
    backfill->add_warnings("skipped " + format_rfc3339(time) + ", because job " +
                           unmet.need().job() + " did not succeed within max_wait");
  }
  backfill->set_skipped(backfill->skipped() + 1);
  backfill->set_launched(backfill->launched() + 1);
  store::Time now;
  model::set_time(&now, request.now);
  // One slow run must not use up the wait of all later times.
  if (may_still_succeed(unmet)) *backfill->mutable_progressed_at() = now;
  count_time_of(txn, false, now, backfill);
  DK_TRY(call_hooks(&Hooks::backfill_time_skipped, txn, *backfill, time));
  return Outcome{};
}

}  // namespace

Result<void> make_room_for_backfill(Txn& txn, std::uint64_t uid, std::uint32_t times) {
  DK_ASSERT(times <= kBackfillTimesLimit);
  const std::size_t keep = kBackfilledRowsLimit - times;
  DK_ASSIGN(const auto runs, list_backfilled_runs(txn.batch(), uid));
  if (runs.size() <= keep) return {};
  std::vector<std::pair<std::int64_t, Instant>> by_launch;
  by_launch.reserve(runs.size());
  for (const auto& [time, run] : runs) by_launch.emplace_back(run.group(), time);
  std::ranges::sort(by_launch);
  by_launch.resize(runs.size() - keep);
  for (const auto& [group, time] : by_launch) txn.batch().erase(store::keys::backfilled(uid, time));
  return {};
}

Result<void> record_backfill_launch(Txn& txn, std::uint64_t uid, const store::Time& time,
                                    std::int64_t group, bool finishes_owed) {
  DK_ASSIGN(auto run, next_backfilled_run(txn, uid, time, group));
  run.set_finishes_owed(finishes_owed);
  txn.put(store::keys::backfilled(uid, model::get_time(time)), run);
  return {};
}

Result<void> prepare_start_backfill(const PrepareContext& context,
                                    store::StartBackfillCommand* command) {
  DK_ASSIGN(const auto job, state::find_job(context.reader, command->name()));
  if (!job) return fail(ErrorCode::NotFound, "job " + command->name() + " not found");
  DK_ASSIGN(const auto previous, find_backfill(context.reader, job->uid));
  if (previous && (previous->status() == store::Backfill::RUNNING || running_of(*previous) > 0)) {
    return fail(
        ErrorCode::Conflict,
        "job " + command->name() +
            " already has a backfill in progress; wait for it, or run `dkron job backfill " +
            command->name() + " --cancel`");
  }
  if (command->is_scope_open()) DK_TRY(check_backfill_has_no_steps(*job));
  DK_ASSIGN(const auto plan, plan_backfill(context.reader, *job, command->request(),
                                           context.server_zone, context.now));
  if (plan.times.empty()) return invalid(why_nothing_to_run(*command, plan));
  command->set_uid(job->uid);
  command->set_previous_id(previous ? previous->id() : 0);
  *command->mutable_times() = encode_times(plan.times);
  command->mutable_warnings()->Assign(plan.warnings.begin(), plan.warnings.end());
  model::set_time(command->mutable_now(), context.now);
  command->set_by(context.by);
  return {};
}

Result<void> prepare_cancel_backfill(const PrepareContext& context,
                                     store::CancelBackfillCommand* command) {
  model::set_time(command->mutable_now(), context.now);
  command->set_by(context.by.empty() ? "unknown" : context.by);
  return {};
}

Result<Outcome> apply_start_backfill(Txn& txn, const store::StartBackfillCommand& command) {
  DK_ASSIGN(const auto job, txn.find_job(command.uid()));
  if (!job) return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  DK_ASSIGN(const auto previous, find_backfill(txn.batch(), command.uid()));
  if ((previous ? previous->id() : 0) != command.previous_id())
    return refuse(ErrorCode::Conflict, "another request has just started a backfill of this job");
  const auto total = static_cast<std::uint32_t>(command.times().steps_ns_size());
  if (total == 0 || total > kBackfillTimesLimit)
    return refuse(ErrorCode::InvalidArgument, "the backfill has no times, or too many");
  DK_TRY_RULE(check_not_restarted(txn, command));
  DK_TRY(make_room_for_backfill(txn, command.uid(), total));
  store::Backfill backfill;
  backfill.set_uid(command.uid());
  // Unique for this job even after a restore, which brings the IDs of another log.
  backfill.set_id(std::max(txn.index(), command.previous_id() + 1));
  *backfill.mutable_request() = command.request();
  backfill.set_total(total);
  *backfill.mutable_started_at() = command.now();
  backfill.set_started_by(command.by());
  *backfill.mutable_warnings() = command.warnings();
  txn.put(store::keys::backfill_times(command.uid()), command.times());
  put_backfill(txn, backfill);
  return accept_backfill(backfill);
}

Result<Outcome> apply_cancel_backfill(Txn& txn, const store::CancelBackfillCommand& command) {
  DK_ASSIGN(auto job, txn.find_job(command.name()));
  if (!job) return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  auto& [definition, state] = *job;
  DK_ASSIGN(auto backfill, find_backfill(txn.batch(), state.uid()));
  if (!backfill || backfill->status() != store::Backfill::RUNNING)
    return refuse(ErrorCode::NotFound, "job " + command.name() + " has no backfill in progress");
  mark_canceled(command.now(), command.by(), &*backfill);
  put_backfill(txn, *backfill);
  DK_ASSIGN(auto groups, groups_to_outlive(txn, state));
  store::CancelRunsCommand cancel;
  cancel.set_uid(state.uid());
  cancel.set_by(command.by());
  for (store::OpenGroup& group : groups) {
    if (group.kind() != store::OpenGroup::BACKFILL || group.has_root() || group.finishes_owed())
      continue;
    DK_TRY(cancel_targets(txn, cancel, definition.name(), &group));
    DK_TRY(keep_or_complete(txn, definition, group, &state));
  }
  *cancel.mutable_now() = command.now();
  DK_TRY(call_hooks(&Hooks::backfill_canceled, txn, cancel));
  return accept_backfill(*backfill);
}

Result<Outcome> apply_backfill_run(Txn& txn, const store::BackfillRunCommand& command) {
  DK_ASSIGN(auto job, txn.find_job(command.uid()));
  if (!job) return refuse(ErrorCode::NotFound, "the job was deleted");
  auto& [definition, state] = *job;
  DK_ASSIGN(auto found, find_backfill(txn.batch(), command.uid()));
  DK_ASSIGN(const bool is_next, found ? is_next_time(txn, *found, command) : false);
  if (!is_next) return refuse(ErrorCode::Conflict, "this is not the next time of the backfill");
  store::Backfill& backfill = *found;
  const Instant now = Instant::from_unix_nanos(command.group());
  NewRun launch = new_run(command, {RunKind::Backfill, now, now}, store::OpenGroup::BACKFILL);
  launch.request.is_at_parallel_limit = running_of(backfill) >= backfill.request().parallel();
  if (!definition.needs().empty()) {
    if (command.job_revision() != definition.revision())
      return refuse(ErrorCode::Conflict, "the job was changed by another request");
    const NeedsVerdict needs = weigh_needs(command.needs(), backfill, now);
    launch.request.needs = needs.state;
    if (needs.state == NeedsState::Overdue)
      return skip_for_needs(txn, *job, launch.request, model::get_time(command.scheduled_at()),
                            needs.unmet, &backfill);
    model::set_time(backfill.mutable_progressed_at(), now);
  }
  if (!backfill.request().from_step().empty())
    return launch_at_step(txn, command, *job, launch.request, &backfill);
  *launch.row.mutable_scheduled_at() = command.scheduled_at();
  DK_TRY_RULE(decide_start(txn, definition, &state, &launch));
  DK_ASSERT(launch.verdict.starts());  // A backfill skips a time only for its needs.
  DK_TRY_RULE(start_run(txn, definition, &state, &launch));
  DK_TRY(
      record_backfill_launch(txn, command.uid(), command.scheduled_at(), command.group(), false));
  backfill.set_launched(backfill.launched() + 1);
  txn.put_state(definition, &state);
  put_backfill(txn, backfill);
  return Outcome{};
}

Result<void> leave_out_of_catch_up(Txn& txn, std::uint64_t uid, const SettledTimes& settled) {
  DK_ASSERT(settled.first <= settled.last);
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(auto backfill, find_backfill(txn.batch(), uid));
  if (version < kShrinkingCatchUpVersion || !backfill || !has_pending(*backfill) ||
      !backfill->request().missed_only())
    return {};
  DK_ASSIGN(auto times, read_backfill_times(txn.batch(), uid));
  const auto pending =
      times.begin() + std::min<std::ptrdiff_t>(backfill->launched(), std::ssize(times));
  const auto first = std::lower_bound(pending, times.end(), settled.first);
  const auto end = std::upper_bound(first, times.end(), settled.last);
  if (first == end) return {};
  if (backfill->warnings_size() < kWarningsLimit) {
    const std::string more = end - first > 1 ? " to " + format_rfc3339(*(end - 1)) : "";
    backfill->add_warnings("left out " + format_rfc3339(*first) + more + ", because " +
                           std::string(settled.cause));
  }
  times.erase(first, end);
  txn.put(store::keys::backfill_times(uid), encode_times(times));
  backfill->set_total(static_cast<std::uint32_t>(times.size()));
  store::Time now;
  model::set_time(&now, std::max(settled.now, model::get_time(backfill->started_at())));
  put_or_complete(txn, now, &*backfill);
  return {};
}

Result<void> leave_out_replayed_time(Txn& txn, const store::JobDefinition&, store::JobState*,
                                     store::OpenGroup* run) {
  if (run->repeats().empty() || !run->has_scheduled_at()) return {};
  const Instant time = model::get_time(run->scheduled_at());
  return leave_out_of_catch_up(txn, run->uid(),
                               {time, time, "of a replay", Instant::from_unix_nanos(run->group())});
}

Result<void> end_backfill_run(Txn& txn, const EndedRun& ended) {
  const store::OpenGroup& group = ended.run;
  const store::JobState& state = ended.state;
  if (group.kind() != store::OpenGroup::BACKFILL || group.is_reopened()) return {};
  const bool has_succeeded = outcome_of(group) == store::RunSummary::SUCCESS;
  DK_ASSIGN(auto run, next_backfilled_run(txn, group.uid(), group.scheduled_at(), group.group()));
  run.set_result(std::string(result_name(outcome_of(group))));
  if (const auto mark = no_start_of(group)) *run.mutable_no_start() = *mark;
  if (root_of(group).uid() == group.uid())
    txn.put(store::keys::backfilled(group.uid(), model::get_time(group.scheduled_at())), run);
  if (group.is_recalled() || is_step(group) || group.finishes_owed()) return {};
  return count_backfilled_time(txn, group.uid(), has_succeeded,
                               has_succeeded ? state.last_success() : state.last_error());
}

Result<void> count_backfilled_time(Txn& txn, std::uint64_t uid, bool has_succeeded,
                                   const store::Time& now) {
  DK_ASSIGN(auto found, find_backfill(txn.batch(), uid));
  if (!found || (found->request().include_dependents() && running_of(*found) == 0)) return {};
  if (found->has_progressed_at()) *found->mutable_progressed_at() = now;
  count_time_of(txn, has_succeeded, now, &*found);
  return {};
}

// The real result of a lost attempt has arrived after its run was recorded as failed.
Result<void> correct_backfill_run(Txn& txn, const store::JobState& state, const store::DoneCommand&,
                                  const store::Execution& execution) {
  if (!execution.is_backfill()) return {};
  const std::uint64_t uid = state.uid();
  const std::string key = store::keys::backfilled(uid, model::get_time(execution.scheduled_at()));
  DK_ASSIGN(auto run, txn.find<store::BackfilledRun>(key));
  if (!run || run->group() != execution.group() || run->result() == "success") return {};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto outcome, recorded_outcome(txn, uid, execution.group()));
  DK_ASSIGN(const auto status, recorded_status(txn, uid, execution.group()));
  const bool has_succeeded = status == "success";
  if (!has_succeeded && version < kRunOutcomeVersion) return {};
  run->set_result(has_succeeded ? status : std::string(result_name(outcome)));
  txn.put(key, *run);
  if (!has_succeeded || run->finishes_owed()) return {};
  DK_ASSIGN(auto backfill, find_backfill(txn.batch(), uid));
  if (!backfill || backfill->failed() == 0 || execution.root_uid() != 0 ||
      Instant::from_unix_nanos(execution.group()) < model::get_time(backfill->started_at()))
    return {};
  backfill->set_failed(backfill->failed() - 1);
  backfill->set_succeeded(backfill->succeeded() + 1);
  put_backfill(txn, *backfill);
  return {};
}

Result<void> abandon_backfills(Txn& txn, const store::Time& now, const std::string& by) {
  DK_ASSIGN(auto running, list_running_backfills(txn.batch()));
  for (store::Backfill& backfill : running) {
    DK_TRY(call_hooks(&Hooks::backfill_abandoned, txn, backfill));
    mark_canceled(now, by, &backfill);
    put_backfill(txn, backfill);
  }
  return {};
}

}  // namespace dkron::state
