// The beginning and the end of a wait for `needs` (start/waiting_times.h).
//
// A time whose needs are met becomes a queued one that has its turn, and starts as those do.
#include <string>

#include "core/state/needs/judge.h"
#include "core/state/needs/rules.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/unmet_need.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

using store::LedgerRow;

// Nothing is written if the ledger has been trimmed since. An empty `unmet` names no job.
Result<void> update_waiting_row(Txn& txn, std::uint64_t uid, Instant time, LedgerRow::Reason reason,
                                const store::NeedStatus& unmet) {
  const std::string key = store::keys::ledger(uid, time);
  DK_ASSIGN(auto row, txn.read<LedgerRow>(key));
  if (!is_awaiting_needs(row)) return {};
  row.set_reason(reason);
  row.set_blocked_by_job(unmet.need().job());
  if (unmet.has_need()) *row.mutable_need() = unmet;
  txn.put(key, row);
  return {};
}

Result<void> end_wait_for_needs(Txn& txn, const store::SettleNeedsCommand& command,
                                const Verdict& verdict, const store::NeedStatus& unmet,
                                FoundJob* job) {
  store::JobState& state = job->state;
  const Instant time = model::get_time(command.time());
  const Instant now = model::get_time(command.now());
  const bool is_overdue = verdict.reason == LedgerRow::NEEDS_UNMET;
  DK_TRY(update_waiting_row(txn, state.uid(), time, LedgerRow::QUEUED,
                            is_overdue ? unmet : store::NeedStatus::default_instance()));
  if (verdict.starts()) return open_turn_for(txn, *job, time);
  if (verdict.reason == LedgerRow::NONE) return {};
  DK_TRY(settle_queued(txn, command.time(), verdict.reason, 0, now, &state));
  txn.publish(InstantsSkipped{state.uid(), state.name(), verdict.reason, 1, time, time});
  if (!is_overdue) return {};
  remember_missed(command.time(), &state);
  return report_unmet_need(txn, state, unmet, time, now);
}

}  // namespace

Result<void> find_unmet_need(Txn& txn, const store::JobDefinition& definition, Instant time,
                             store::NeedStatus* unmet) {
  DK_ASSIGN(const auto needs, judge_needs(txn.batch(), definition, time, nullptr));
  *unmet = weigh_needs(needs, time, time).unmet;
  return {};
}

Result<void> await_needs(Txn& txn, const store::JobDefinition& definition, Instant time,
                         Instant since, store::JobState* state) {
  DK_ASSERT(!definition.needs().empty() && state->waiting_times() < kWaitingTimesLimit);
  const std::string key = need_row_key(kWaitingTimeRows, state->uid(), time);
  // A time can be due again after the clock was set back.
  DK_ASSIGN(const auto earlier, txn.batch().get(key));
  if (!earlier) state->set_waiting_times(state->waiting_times() + 1);
  store::WaitingTime waiting;
  waiting.set_uid(state->uid());
  model::set_time(waiting.mutable_time(), time);
  model::set_time(waiting.mutable_since(), since);
  txn.put(key, waiting);
  txn.publish(NeedsAwaited{state->uid()});
  return {};
}

Result<Outcome> apply_settle_needs(Txn& txn, const store::SettleNeedsCommand& command) {
  const Instant time = model::get_time(command.time());
  const Instant now = model::get_time(command.now());
  const std::string key = need_row_key(kWaitingTimeRows, command.uid(), time);
  DK_ASSIGN(auto waiting, txn.find<store::WaitingTime>(key));
  DK_ASSIGN(auto job, txn.find_job(command.uid()));
  if (!job || !waiting) return refuse(ErrorCode::NotFound, "the time is no longer waiting");
  if (command.job_revision() != job->definition.revision())
    return refuse(ErrorCode::Conflict, "the job was changed by another request");
  const NeedsVerdict needs = weigh_needs(command.needs(), model::get_time(waiting->since()), now);
  DK_ASSIGN(const Verdict verdict, may_end_wait(txn.batch(), *job, time, needs.state, now));
  if (verdict.starts() || verdict.action == Verdict::Action::Skip) {
    txn.batch().erase(key);
    job->state.set_waiting_times(job->state.waiting_times() - 1);
    DK_TRY(end_wait_for_needs(txn, command, verdict, needs.unmet, &*job));
  } else {
    waiting->clear_met();
    for (const store::NeedStatus& status : command.needs()) {
      if (is_met(status)) *waiting->add_met() = status.need();
    }
    txn.put(key, *waiting);
    DK_TRY(update_waiting_row(txn, command.uid(), time, LedgerRow::AWAITING_NEEDS, needs.unmet));
  }
  txn.put_state(job->definition, &job->state);
  return Outcome{};
}

}  // namespace dkron::state
