// How a step that does not run appears on its job: in its ledger, and as `blocked_by`.
#include <deque>
#include <set>

#include "core/state/history/rules.h"
#include "core/state/pipelines/rules.h"
#include "core/state/reasons.h"
#include "core/state/runs/rules.h"
#include "domain/model/rows.h"

namespace dkron::state {

using store::LedgerRow;

Result<void> record_unstarted_step(Txn& txn, const store::PipelineRun& run,
                                   const store::PipelineStep& step, Instant now) {
  DK_ASSERT(is_unsuccessful(step));
  const bool is_blocked = step.outcome() == store::RunSummary::BLOCKED;
  const LedgerRow::Reason reason = is_blocked ? LedgerRow::BLOCKED : step.reason();
  DK_ASSIGN(auto job, txn.find_job(step.job()));
  if (!job || (is_blocked && job->definition.disabled())) return {};
  DK_ASSIGN(const bool has_ledger_row, records_skipped_steps(txn, job->state));
  if (!run.is_backfill() && has_ledger_row && !may_have_run(reason)) {
    store::Time time;
    model::set_time(&time, now);
    DK_TRY(add_skipped_child(txn, now, time, reason, {step.blocked_by(), run.root().group()},
                             &job->state));
    txn.put_state(job->definition, &job->state);
    return {};
  }
  store::RunSummary summary;
  summary.set_uid(job->state.uid());
  summary.set_job(step.job());
  // The index tells the rows of a job apart by their times, and one command can end many runs.
  summary.set_time(index_time(now + nanoseconds(std::ssize(txn.indexed_runs()))));
  summary.set_scheduled_at(index_time(model::get_time(run.scheduled_at())));
  summary.set_kind(run.is_backfill() ? store::OpenGroup::BACKFILL : store::OpenGroup::DEPENDENT);
  summary.set_outcome(may_have_run(reason) ? store::RunSummary::UNKNOWN : step.outcome());
  summary.set_reason(reason);
  summary.set_blocked_by(step.blocked_by());
  summary.set_count(1);
  *summary.mutable_pipeline() = run.root();
  index_run(txn, std::move(summary));
  return {};
}

Result<void> show_blocked(Txn& txn, const store::PipelineRun& run, const std::string& name,
                          const std::string& cause) {
  if (run.is_backfill()) return {};
  DK_ASSIGN(auto job, txn.find_job(name));
  const std::int64_t id = run.root().group();
  if (!job || id < job->state.blocked_run() || (!cause.empty() && job->definition.disabled()))
    return {};
  job->state.set_blocked_by(cause);
  job->state.set_blocked_run(cause.empty() ? 0 : id);
  txn.put_state(job->definition, &job->state);
  return {};
}

// A missed time has no pipeline run that could continue this, so only the nearest jobs of a very
// large pipeline are marked. The root needs attention in any case.
Result<void> block_below_missed_time(Txn& txn, std::uint64_t uid, const std::string& root,
                                     const LedgerRow& row) {
  const bool was_missed =
      row.outcome() == LedgerRow::MISSED || row.reason() == LedgerRow::NEEDS_UNMET;
  if (!was_missed || !has_trait(row.reason(), kBlocksSteps)) return {};
  DK_ASSIGN(const auto state, txn.read<store::JobState>(store::keys::state(uid)));
  if (state.dependent_jobs().empty()) return {};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kPipelineGraphVersion) return {};
  const Instant time = model::get_time(row.last());
  std::set<std::string> seen{root};
  std::deque<std::string> names(state.dependent_jobs().begin(), state.dependent_jobs().end());
  for (; !names.empty(); names.pop_front()) {
    if (!seen.insert(names.front()).second) continue;
    if (!txn.take_step_budget()) break;
    DK_ASSIGN(auto job, txn.find_job(names.front()));
    if (!job || job->definition.disabled() || !follows(job->definition, true) ||
        job->state.blocked_run() >= index_time(time))
      continue;
    job->state.set_blocked_by(root);
    job->state.set_blocked_run(index_time(time));
    txn.put_state(job->definition, &job->state);
    names.insert(names.end(), job->state.dependent_jobs().begin(),
                 job->state.dependent_jobs().end());
  }
  return {};
}

}  // namespace dkron::state
