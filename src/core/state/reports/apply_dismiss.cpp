// Dismissing undecided times (undecided.h), and settling the jobs that have none left.
#include "core/state/backfill/rules.h"
#include "core/state/owed/rules.h"
#include "core/state/reports/rules.h"
#include "core/state/reports/undecided.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {

// Only what is undecided now is dismissed, and not a run in the range that is lost later.
Result<void> prepare_dismiss_times(const PrepareContext& context,
                                   store::DismissTimesCommand* command) {
  const Instant from = model::get_time(command->from());
  const Instant to = model::get_time(command->to());
  if (to < from) return invalid("to is before from");
  DK_ASSIGN(const auto job, require_job(context.reader, command->name()));
  DK_ASSIGN(const auto ranges, list_undecided(context.reader, job, from, to, context.server_zone));
  command->set_uid(job.uid);
  command->clear_dismissals();
  command->clear_count();
  for (const UndecidedRange& range : ranges) {
    auto& dismissal = *command->add_dismissals();
    model::set_time(dismissal.mutable_first(), range.first);
    model::set_time(dismissal.mutable_last(), range.last);
    dismissal.set_by(context.by.empty() ? "unknown" : context.by);
    command->set_count(command->count() + range.count);
  }
  return {};
}

Result<Outcome> apply_dismiss_times(Txn& txn, const store::DismissTimesCommand& command) {
  DK_ASSIGN(auto job, txn.find_job(command.uid()));
  if (!job) return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  store::DismissTimesAnswer answer;
  answer.set_count(command.count());
  if (command.dismissals().empty()) return accept(answer);
  DK_ASSIGN(auto notes, read_ledger_notes(txn.batch(), command.uid()));
  auto& dismissals = *notes.mutable_dismissals();
  dismissals.MergeFrom(command.dismissals());
  if (dismissals.size() > kDismissalsLimit)
    dismissals.DeleteSubrange(0, dismissals.size() - kDismissalsLimit);
  txn.put(note_key(kLedgerNotesRows, command.uid()), notes);
  txn.put_state(job->definition, &job->state);
  for (const auto& dismissal : command.dismissals()) {
    const Instant first = model::get_time(dismissal.first());
    const Instant last = model::get_time(dismissal.last());
    DK_TRY(dismiss_uncertain(txn, job->state, first, last));
    if (first <= last)
      DK_TRY(leave_out_of_catch_up(txn, command.uid(), {first, last, "of a dismissal"}));
  }
  return accept(answer);
}

Result<Outcome> apply_settle_times(Txn& txn, const store::SettleTimesCommand& command) {
  for (const store::UncertainTimes& settled : command.jobs()) {
    const std::string key = note_key(kUncertainTimesRows, settled.uid());
    DK_ASSIGN(const auto mark, txn.find<store::UncertainTimes>(key));
    if (mark && mark->revision() == settled.revision()) txn.batch().erase(key);
  }
  return Outcome{};
}

}  // namespace dkron::state
