#include "core/state/runs/no_start.h"

#include <algorithm>

#include "core/state/runs/lost_attempts.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/slot_waits.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

template <class Attempt>
std::string key_of_lost(std::uint64_t uid, const Attempt& attempt) {
  return lost_attempt_key(attempt.node(), {uid, attempt.group(), attempt.attempt()});
}

// The servers that a recovery lost may have retried the run, or started its time again.
Result<bool> is_from_before_recovery(Txn& txn, std::int64_t group) {
  DK_ASSIGN(const auto recoveries, read_recoveries(txn.batch()));
  return std::ranges::any_of(recoveries.list(), [group](const store::Recovery& recovery) {
    return model::get_time(recovery.at()) >= Instant::from_unix_nanos(group);
  });
}

Result<void> take_start_report(Txn& txn, const StartReport& report) {
  DK_ASSIGN(auto* const run, txn.open_groups().edit(report.uid, report.group));
  if (run == nullptr || run->is_reopened()) return call_hooks(&Hooks::start_reported, txn, report);
  if (report.has_started) {
    run->clear_lost_attempts();
    run->clear_unstarted_attempts();
  } else if (run->lost_attempts() > 0) {
    run->set_lost_attempts(run->lost_attempts() - 1);
    run->set_unstarted_attempts(run->unstarted_attempts() + 1);
  }
  txn.open_groups().put(*run);
  return {};
}

}  // namespace

Result<void> count_attempt(Txn& txn, const store::DoneCommand& result, const store::Target& target,
                           store::OpenGroup* run, store::Execution* row) {
  if (result.success() || (!result.lost() && !result.never_started())) return {};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kUnstartedRunsVersion) return {};
  // A node that denies a start which it has reported has an old copy of its journal.
  if (result.lost() || (target.phase() == store::Target::OPEN && target.has_started_at())) {
    run->set_lost_attempts(run->lost_attempts() + 1);
    return {};
  }
  run->set_unstarted_attempts(run->unstarted_attempts() + 1);
  row->set_never_started(true);
  return {};
}

Result<void> list_lost_attempt(Txn& txn, const store::DoneCommand& result,
                               const store::JobDefinition& definition, const store::OpenGroup& run,
                               const store::Target& target) {
  if (!result.lost() || result.has_started_at() || target.has_started_at() || target.journal() == 0)
    return {};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kUnstartedRunsVersion) return {};
  store::LostAttempt lost;
  lost.set_uid(run.uid());
  lost.set_group(run.group());
  lost.set_node(result.node());
  lost.set_attempt(result.attempt());
  lost.set_journal(target.journal());
  if (run.has_scheduled_at()) *lost.mutable_scheduled_at() = run.scheduled_at();
  if (!run.is_outdated()) lost.set_schedule_revision(definition.schedule_revision());
  *lost.mutable_lost_at() = result.now();
  txn.put(key_of_lost(run.uid(), lost), lost);
  return {};
}

std::optional<store::NoStart> no_start_of(const store::OpenGroup& run) {
  const std::uint64_t counted = std::uint64_t{run.lost_attempts()} + run.unstarted_attempts();
  if (counted == 0) return std::nullopt;
  std::uint64_t attempts = 0;
  for (const store::Target& target : run.targets()) {
    if (target.success()) return std::nullopt;
    attempts += target.attempt() - std::min(target.attempt(), target.skipped_attempts());
  }
  if (counted < attempts) return std::nullopt;
  store::NoStart mark;
  mark.set_lost_attempts(run.lost_attempts());
  mark.set_is_canceled(run.is_replaced() || is_canceled_by_user(run));
  return mark;
}

Result<void> mark_unstarted_time(Txn& txn, const EndedRun& ended) {
  const auto mark = no_start_of(ended.run);
  if (!mark) return {};
  return edit_ledger_row(txn, ended.run,
                         [&mark](store::LedgerRow& row) { *row.mutable_no_start() = *mark; });
}

Result<void> settle_lost_attempt(Txn& txn, const store::DoneCommand& result,
                                 const std::optional<store::Execution>& earlier) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  // A loss without a start is a repetition by the leader, and not a report of the node.
  if (version < kUnstartedRunsVersion || (result.lost() && !result.has_started_at())) return {};
  const std::string key = key_of_lost(result.uid(), result);
  DK_ASSIGN(const auto listed, txn.find<store::LostAttempt>(key));
  if (listed) txn.batch().erase(key);
  if (result.lost() || (!listed && !(earlier && earlier->lost()))) return {};
  const bool has_started = result.success() || !result.never_started();
  DK_ASSIGN(const bool is_stale, is_from_before_recovery(txn, result.group()));
  if (!has_started && (!listed || is_stale)) return {};
  return take_start_report(
      txn, {.uid = result.uid(),
            .group = result.group(),
            .time = model::get_time(listed ? listed->scheduled_at() : earlier->scheduled_at()),
            .has_started = has_started,
            .schedule_revision = listed ? listed->schedule_revision() : 0,
            .now = model::get_time(result.now())});
}

Result<void> confirm_lost_start(Txn& txn, std::uint64_t uid, const store::Execution& lost) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kUnstartedRunsVersion) return {};
  txn.batch().erase(key_of_lost(uid, lost));
  return take_start_report(txn, {uid, lost.group(), model::get_time(lost.scheduled_at()), true});
}

Result<Outcome> apply_forget_lost_attempts(Txn& txn,
                                           const store::ForgetLostAttemptsCommand& command) {
  for (const store::LostAttempt& attempt : command.attempts())
    txn.batch().erase(key_of_lost(attempt.uid(), attempt));
  return Outcome{};
}

}  // namespace dkron::state
