// What the real result of a lost attempt changes in a pipeline, when its run has already ended.
#include "core/state/features.h"
#include "core/state/pipelines/rules.h"
#include "core/state/runs/late_outcome.h"
#include "core/state/runs/rules.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

// The run was recorded as failed because an attempt was lost, and has now turned out to be a
// success.
Result<void> record_forgone_children(Txn& txn, const store::DoneCommand& command,
                                     const store::JobState& parent) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto status, recorded_status(txn, command.uid(), command.group()));
  if (version < 9 || status != "success") return {};
  const auto reason = store::LedgerRow::PARENT_LOST;
  const Holder holder{parent.name(), command.group()};
  const Instant now = model::get_time(command.now());
  for (const std::string& name : parent.dependent_jobs()) {
    if (name == parent.name()) continue;  // The caller would overwrite its state.
    DK_ASSIGN(auto child, txn.find_job(name));
    if (!child || child->definition.disabled() || child->state.has_next() ||
        follows(child->definition, false))
      continue;
    DK_TRY(add_skipped_child(txn, now, command.now(), reason, holder, &child->state));
    txn.put_state(child->definition, &child->state);
    txn.publish(InstantsSkipped{child->state.uid(), name, reason, 1, now, now});
  }
  return {};
}

Result<void> correct_step(Txn& txn, const store::Execution& lost, const store::DoneCommand& result,
                          store::RunSummary::Outcome outcome) {
  store::Root root;
  root.set_uid(lost.root_uid());
  root.set_group(lost.root_group() != 0 ? lost.root_group() : lost.group());
  const std::string key = step_key(root, lost.job_name());
  DK_ASSIGN(auto step, txn.find<store::PipelineStep>(key));
  if (!step || step->group() != lost.group()) return {};
  step->set_outcome(outcome);
  step->clear_reason();
  *step->mutable_finished_at() = result.finished_at();
  for (const auto& [name, value] : result.values()) (*step->mutable_values())[name] = value;
  txn.put(key, *step);
  return {};
}

}  // namespace

Result<void> correct_pipeline(Txn& txn, const store::JobState& state,
                              const store::DoneCommand& result, const store::Execution& row) {
  DK_ASSIGN(const auto outcome, find_corrected_outcome(txn, state.uid(), row));
  if (!row.is_backfill() && (outcome || !row.has_retry()))
    DK_TRY(record_forgone_children(txn, result, state));
  return outcome ? correct_step(txn, row, result, *outcome) : Result<void>();
}

}  // namespace dkron::state
