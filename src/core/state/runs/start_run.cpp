#include "core/state/runs/start_run.h"

#include <algorithm>
#include <utility>

#include "core/state/cluster/rules.h"
#include "core/state/reasons.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/slot_waits.h"
#include "core/state/subject.h"
#include "domain/model/twin_messages.h"

namespace dkron::state {
namespace {

using store::LedgerRow;

bool is_backfill_kind(RunKind kind) {
  return kind == RunKind::Backfill || kind == RunKind::BackfillStep;
}

// Whether a fault in the command's choice of nodes takes precedence over the verdict. Like the
// table of obstacles, this order must not change for a released cluster version.
bool checks_nodes_first(const Verdict& verdict, RunKind kind) {
  if (verdict.starts() || verdict.reason == LedgerRow::QUEUED) return true;
  if (verdict.reason == LedgerRow::CONCURRENCY) return !is_backfill_kind(kind);
  return verdict.action == Verdict::Action::Skip && verdict.reason != LedgerRow::NONE &&
         (kind == RunKind::Scheduled || !may_have_run(verdict.reason));
}

// A queued time that can no longer start must not keep a later one out of the queue.
Result<void> drop_overdue_queued_run(Txn& txn, Instant now, StartFacts* facts,
                                     store::JobState* state) {
  if (!state->has_queued_instant()) return {};
  const Instant time = model::get_time(state->queued_instant());
  const LedgerRow::Reason reason = may_start(*facts, {RunKind::Queued, time, now}).reason;
  if (!is_past_deadline(reason)) return {};
  DK_TRY(drop_queued_time(txn, reason, now, state));
  facts->job.has_queued_run = false;
  std::erase_if(facts->rivals.queued,
                [](const QueuedRun& run) { return run.job_name.empty() && !run.has_turn; });
  return {};
}

// A backfill run waits for a slot behind all regular runs, unless one of those is waiting for it.
Result<void> promote_backfill_run(Txn& txn, const std::string& job_name, std::int64_t group) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto job, txn.find_job(job_name));
  if (version < kStartRulesVersion || !job) return {};
  DK_ASSIGN(auto* const run, txn.open_groups().edit(job->state.uid(), group));
  if (run == nullptr || run->is_awaited()) return {};
  run->set_is_awaited(true);
  txn.open_groups().put(*run);
  return publish_waiting(txn, job->definition, job->state, *run);
}

Result<void> cancel_replaced_runs(Txn& txn, const store::JobDefinition& definition,
                                  const StartRequest& request, store::JobState* state) {
  if (concurrency_of(definition) != Concurrency::Replace || request.ignores_rivals ||
      is_backfill_kind(request.kind))
    return {};
  if (state->open_groups() > 0) DK_TRY(replace_runs(txn, definition, state));
  return replace_deleted_runs(txn, definition);
}

// An attempt that needs no slot may be dispatched as soon as this is committed.
Result<void> add_first_attempts(Txn& txn, const store::JobDefinition& definition,
                                store::JobState* state, NewRun* run) {
  std::vector<RunTarget>& targets = run->targets;
  std::ranges::sort(targets);
  targets.erase(std::ranges::unique(targets, {}, &RunTarget::node).begin(), targets.end());
  store::OpenGroup& row = run->row;
  const model::RunInputsPtr inputs = model::get_inputs(row);
  if (run->job == nullptr && !run->waits_for_slot)
    run->job = std::make_shared<const model::Job>(model::to_job(definition, *state));
  for (const RunTarget& chosen : targets) {
    store::Target* target = row.add_targets();
    target->set_node(chosen.node);
    target->set_journal(chosen.journal);
    target->set_attempt(1);
    DK_ASSIGN(const std::uint64_t fence, next_fence(txn, state));
    target->set_fence(fence);
    if (run->waits_for_slot) {
      begin_wait(definition, Instant::from_unix_nanos(row.group()), target);
      continue;
    }
    AttemptOpened attempt = attempt_of(run->job, row, row.targets_size() - 1, inputs);
    attempt.is_first_order = true;
    txn.publish(std::move(attempt));
  }
  return {};
}

Result<Outcome> open_run(Txn& txn, const store::JobDefinition& definition, store::JobState* state,
                         NewRun* run) {
  DK_ASSERT(!run->targets.empty());
  store::OpenGroup& row = run->row;
  const std::string key = store::keys::group(definition.uid(), row.group());
  // The row of that run would be overwritten, and the job would count it forever.
  if (state->open_groups() > 0) {
    DK_ASSIGN(const auto present, txn.batch().get(key));
    if (present) return refuse(ErrorCode::Conflict, "a run with that group ID is in progress");
  }
  if (run->waits_for_slot && run->request.kind == RunKind::Manual &&
      state->open_groups() >= kWaitingJobRunsLimit)
    return refuse(ErrorCode::Overloaded,
                  "the job already has 5000 runs that are waiting or in progress; try again later");
  row.set_uid(definition.uid());
  DK_TRY(cancel_replaced_runs(txn, definition, run->request, state));
  DK_TRY(call_hooks(&Hooks::run_opening, txn, definition, state, &row));
  if (row.step().has_scheduled_at() && !row.has_scheduled_at()) {
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    row.set_gets_pipeline_time(version >= kSafeDefaultsVersion);
  }
  add_defaults(definition, &row);
  DK_TRY(add_first_attempts(txn, definition, state, run));
  if (run->waits_for_slot) {
    DK_TRY(show_wait_in_ledger(txn, row));
    DK_TRY(publish_waiting(txn, definition, *state, row));
  }
  state->set_open_groups(state->open_groups() + 1);
  txn.put(key, row);
  return Outcome{};
}

}  // namespace

Result<void> drop_queued_time(Txn& txn, LedgerRow::Reason reason, Instant now,
                              store::JobState* state) {
  DK_ASSERT(state->has_queued_instant());
  const Instant time = model::get_time(state->queued_instant());
  DK_TRY(settle_queued(txn, state->queued_instant(), reason, 0, now, state));
  txn.publish(InstantsSkipped{state->uid(), state->name(), reason, 1, time, time});
  stop_waiting(state);
  return {};
}

Result<Outcome> decide_start(Txn& txn, const store::JobDefinition& definition,
                             store::JobState* state, NewRun* run) {
  StartRequest& request = run->request;
  DK_ASSERT(!request.waiting_since && request.kind != RunKind::Resumed &&
            request.kind != RunKind::Retry);
  DK_ASSIGN(auto&& facts, read_start_facts(txn.batch(), definition, *state, request));
  if (request.kind == RunKind::Scheduled)
    DK_TRY(drop_overdue_queued_run(txn, request.now, &facts, state));
  DK_ASSIGN(Outcome node_fault, check_not_drained(txn, run->targets, run->others));
  if (run->targets.empty() &&
      (request.kind == RunKind::Manual || request.kind == RunKind::Backfill)) {
    DK_ASSIGN(node_fault, refuse_without_target(txn, definition.name()));
  }
  request.node_holder = avoid_taken_nodes(facts.rivals.taken, run->others, &run->targets);

  Verdict& verdict = run->verdict = may_start(facts, request);
  if (node_fault.code != ErrorCode::Ok && checks_nodes_first(verdict, request.kind))
    return node_fault;
  if (verdict.action == Verdict::Action::Wait || verdict.action == Verdict::Action::Refuse)
    return refusal_of(verdict, request.kind, *state);
  if (verdict.starts() && run->targets.empty()) {
    verdict = {Verdict::Action::Skip,
               run->are_nodes_drained ? LedgerRow::DRAINED : LedgerRow::NO_TARGET};
  }
  run->ticket = ticket_of(facts, request);
  DK_ASSIGN(run->waits_for_slot, needs_slot(txn, definition, run->has_limited_node));
  return Outcome{};
}

Result<Outcome> start_run(Txn& txn, const store::JobDefinition& definition, store::JobState* state,
                          NewRun* run) {
  const Verdict& verdict = run->verdict;
  DK_ASSERT(run->row.targets().empty());
  DK_ASSERT(verdict.action != Verdict::Action::Wait && verdict.action != Verdict::Action::Refuse);
  if (verdict.starts()) return open_run(txn, definition, state, run);
  if (verdict.reason == LedgerRow::AWAITING_NEEDS) {
    // After an outage or a pause, the needed job is late too, and gets the whole max_wait.
    const bool is_late = run->row.kind() == store::OpenGroup::LATE;
    DK_TRY(call_hooks(&Hooks::needs_awaited, txn, definition, run->request.time,
                      is_late ? run->request.now : run->request.time, state));
  } else if (verdict.action == Verdict::Action::Queue) {
    const Instant queued_at = run->request.queued_at.value_or(run->request.time);
    DK_TRY(wait_for_turn(txn, run->row, run->ticket, queued_at, state));
    const Holder& holder = verdict.holder;
    if (holder.is_backfill)
      DK_TRY(promote_backfill_run(txn, holder.job_name.empty() ? state->name() : holder.job_name,
                                  holder.group));
  } else if (lacks_node(verdict.reason)) {
    store::Time now;
    model::set_time(&now, run->request.now);
    DK_TRY(record_without_node(txn, std::move(run->row), now, definition, verdict.reason,
                               run->why_no_target, state));
  }
  return Outcome{};
}

// The launcher plans again after Conflict, and waits a moment after Canceled.
Outcome refusal_of(const Verdict& verdict, RunKind kind, const store::JobState& state) {
  const bool waits = verdict.action == Verdict::Action::Wait;
  DK_ASSERT(waits || verdict.action == Verdict::Action::Refuse);
  if (waits) {
    return refuse(kind == RunKind::Scheduled ? ErrorCode::Canceled : ErrorCode::Unavailable,
                  std::string(verdict.cause));
  }
  const std::string& rival = verdict.holder.job_name;
  switch (verdict.reason) {
    case LedgerRow::PAUSED: return refuse(ErrorCode::Conflict, "the scheduler was paused");
    case LedgerRow::HELD:
      return refuse(ErrorCode::Conflict,
                    "job " + state.name() + " is on hold (" + state.hold().reason() +
                        "); release it with `dkron job release " + state.name() + "`");
    case LedgerRow::QUEUED:
    case LedgerRow::CONCURRENCY:
      return refuse(ErrorCode::Conflict,
                    "job " + (rival.empty() ? state.name() : rival) +
                        " is already running, concurrency policy forbids another run");
    default:
      return refuse(ErrorCode::Conflict,
                    "job " + state.name() + " cannot start, because " + std::string(verdict.cause));
  }
}

Outcome accept_launch(LedgerRow::Reason reason, std::int64_t group) {
  store::LaunchAnswer answer;
  answer.set_launched(reason == LedgerRow::NONE);
  answer.set_reason(reason);
  answer.set_group(group);
  return accept(answer);
}

bool lacks_node(LedgerRow::Reason reason) {
  return reason == LedgerRow::NO_TARGET || reason == LedgerRow::DRAINED;
}

}  // namespace dkron::state
