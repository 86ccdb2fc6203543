// Deleting an `ephemeral` job when its run has succeeded.
//
// A job that owes work is only marked as spent. runner::JobExpiry deletes it when it owes nothing.
#include <memory>
#include <utility>
#include <variant>

#include "core/state/history/run_index.h"
#include "core/state/jobs/rules.h"
#include "core/state/owed/owed_list.h"
#include "core/state/runs/open_run.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

// Those who are notified of the run will find neither the job nor its output in the store.
Result<void> attach_job_to_results(Txn& txn, const EndedRun& ended) {
  const std::uint64_t uid = ended.definition.uid();
  for (Change& change : txn.changes()) {
    auto* finished = std::get_if<AttemptFinished>(&change);
    if (finished == nullptr || finished->uid != uid ||
        finished->execution.group != ended.run.group())
      continue;
    model::Execution& run = finished->execution;
    run.output.clear();
    DK_TRY(read_output(txn.batch(), uid, &run));
    finished->last_of =
        std::make_shared<const model::Job>(model::to_job(ended.definition, ended.state));
  }
  return {};
}

// It follows the hooks that close the entries which this success settles.
Result<void> mark_as_spent(OwedList& list) {
  *list.edit_state().mutable_spent_version() = list.job().definition.changed_at();
  return {};
}

// Below kSafeDefaultsVersion, the job is gone before its success could close the entry, which would
// then count as lost work.
Result<void> discount_settled_entry(Txn& txn, const EndedRun& ended) {
  if (!ended.state.has_owed()) return {};
  const std::uint64_t uid = ended.state.uid();
  const std::int64_t time = index_time(model::get_time(ended.run.scheduled_at()));
  const bool is_each = must_each_succeed(ended.definition);
  DK_ASSIGN(auto entry, find_owed_time(txn.batch(), uid, time));
  if (entry) {
    entry = times_within(*entry, time, time);
  } else if (!is_each) {
    DK_ASSIGN(entry, find_owed_from(txn.batch(), uid, OwedEntry::LATEST));
  }
  if (!entry) return {};
  store::JobState state = ended.state;
  count_owed(*entry, false, state.mutable_owed());
  txn.put(store::keys::state(state.uid()), state);
  return {};
}

}  // namespace

// If another run of the job is in progress or queued, the last one to succeed deletes it.
Result<void> erase_ephemeral_job(Txn& txn, const EndedRun& ended) {
  if (!ended.definition.ephemeral() || ended.run.is_outdated() ||
      outcome_of(ended.run) != store::RunSummary::SUCCESS)
    return {};
  if (ended.state.dependent_jobs_size() > 0 || ended.state.open_groups() > 0 ||
      ended.had_queued_run || !ended.state.needed_by().empty() || ended.state.waiting_times() > 0)
    return {};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version >= kSafeDefaultsVersion && ended.state.has_owed())
    return OwedList::edit_later(txn, ended.state.uid(), mark_as_spent);
  // A user has asked to finish further times.
  if (ended.state.owed().requested() > (ended.run.finishes_owed() ? 1U : 0U)) return {};
  DK_TRY(attach_job_to_results(txn, ended));
  DK_TRY(discount_settled_entry(txn, ended));
  DK_TRY(remember_finished_job(txn, ended.definition, ended.state));
  return erase_job(txn, ended.definition);
}

}  // namespace dkron::state
