// What the real result of a lost attempt changes in a pipeline, when its run has already ended.
#include <algorithm>
#include <utility>

#include "core/state/features.h"
#include "core/state/pipelines/rules.h"
#include "core/state/pipelines/run_order.h"
#include "core/state/pipelines/steps/parts.h"
#include "core/state/pipelines/version9/rules.h"
#include "core/state/runs/late_outcome.h"
#include "core/state/runs/open_run.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/run_outcome.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

constexpr ClusterVersion kWithdrawnHandlersVersion = 11;
constexpr ClusterVersion kReportedChildrenVersion = 11;
constexpr ClusterVersion kReplacedParentsVersion = 11;

// The run was recorded as failed because an attempt was lost, and has now turned out to be a
// success.
Result<void> record_forgone_children(Txn& txn, const store::DoneCommand& command,
                                     const store::JobState& parent, const store::Root& root) {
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
    // After a recovery, the child's run may have been reported first.
    DK_ASSIGN(const auto step, txn.read<store::PipelineStep>(step_key(root, name)));
    if (version >= kReportedChildrenVersion && step.group() > command.group()) continue;
    DK_TRY(add_skipped_child(txn, now, command.now(), reason, holder, &child->state));
    txn.put_state(child->definition, &child->state);
    txn.publish(InstantsSkipped{child->state.uid(), name, reason, 1, now, now});
  }
  return {};
}

// Its children keep their outcomes, because whoever looks after them knows only of the loss.
Result<void> take_late_result(Txn& txn, const store::Execution& lost,
                              const store::DoneCommand& result,
                              store::RunSummary::Outcome outcome) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kPipelineGraphVersion) return version9::correct_step(txn, lost, result, outcome);
  DK_ASSIGN(auto pipeline, Pipeline::find(txn.batch(), root_of(lost)));
  const auto id = pipeline ? pipeline->graph().find(lost.job_name()) : std::nullopt;
  if (!id) return {};
  DK_ASSIGN(auto whole, pipeline->step(*id));
  auto* part = pipeline->has_parts(*id) ? find_part_of_run(lost.group(), &whole) : nullptr;
  store::PipelineStep& step = part != nullptr ? *part : whole;
  const std::int64_t deciding = step.open_runs() > 0 ? step.deciding_group() : step.group();
  if (deciding != lost.group() || !step.marked_by().empty()) return {};
  DK_ASSIGN(const bool is_outdated, is_outdated_cleanup(*pipeline, *id, lost.group()));
  if (is_outdated) return {};
  DK_ASSIGN(const auto attempts, read_attempts(txn.batch(), result.uid(), lost.group()));
  const bool is_success = outcome == store::RunSummary::SUCCESS;
  // With several failed runs, this result does not speak for the others.
  if (step.failed_runs() <= 1) {
    step.set_outcome(outcome);
    step.set_is_lost(!is_success && std::ranges::any_of(attempts, &store::Execution::lost));
    step.set_never_started(std::ranges::all_of(attempts, &store::Execution::never_started));
    step.clear_reason();
    // No child has followed a replaced step, so it stays unsuccessful for their sake.
    const bool leaves_children =
        version >= kReplacedParentsVersion && !pipeline->graph().children(*id).empty();
    if (is_success && !leaves_children) step.clear_is_replaced();
  }
  *step.mutable_finished_at() = result.finished_at();
  for (const auto& [name, value] : result.values()) (*step.mutable_values())[name] = value;
  if (part != nullptr) derive_from_parts(&whole);
  DK_TRY(pipeline->put(*id, std::move(whole)));
  for (const StepId child : pipeline->graph().children(*id)) {
    if (is_success && pipeline->has(child, StepFlag::Done))
      DK_TRY(skip_due_parts(child, store::LedgerRow::PARENT_LOST, &*pipeline));
  }
  const Instant now = model::get_time(result.now());
  if (!is_success || version < kWithdrawnHandlersVersion)
    return save_and_advance(txn, &*pipeline, now, id);
  DK_TRY(save_and_advance(txn, &*pipeline, now));
  const store::Root& root = pipeline->run().root();
  txn.changed_pipelines().at({root.uid(), root.group()}).corrected.push_back(*id);
  return {};
}

Result<bool> is_needless_handler(const Pipeline& pipeline, StepId id) {
  const PipelineGraph& graph = pipeline.graph();
  if (graph.is_finally(id) || graph.follows(id, true)) return false;
  DK_ASSIGN(const auto verdict, pipeline.judge(id));
  DK_ASSIGN(const std::uint32_t triggers, pipeline.count_triggers(id));
  return verdict.phase != StepPhase::Triggered && triggers == 0;
}

// Returns whether the step's only run was waiting for a slot, and has ended.
Result<bool> cancel_waiting_handler(Txn& txn, const store::PipelineStep& step, Instant now) {
  txn.open_groups().set_deferring(false);
  DK_ASSIGN(const auto run,
            txn.find<store::OpenGroup>(store::keys::group(step.uid(), step.group())));
  if (step.open_runs() != 1 || !run || !is_unstarted(*run)) return false;
  store::CancelRunsCommand cancel;
  cancel.set_uid(step.uid());
  cancel.set_group(step.group());
  cancel.set_by("the late success of its parent");
  model::set_time(cancel.mutable_now(), now);
  DK_TRY(apply_cancel_runs(txn, cancel));
  return true;
}

Result<void> withdraw_handler(Txn& txn, const store::Root& root, StepId id, Instant now) {
  DK_ASSIGN(auto pipeline, Pipeline::find(txn.batch(), root));
  DK_ASSERT(pipeline.has_value());
  DK_ASSIGN(auto step, pipeline->step(id));
  const StepPhase phase = pipeline->phase(id);
  if (step.succeeded_runs() + step.failed_runs() > 0 ||
      (may_have_run(step) && !is_unreported(step)))
    return {};
  if (phase == StepPhase::Started) {
    DK_ASSIGN(const bool has_ended, cancel_waiting_handler(txn, step, now));
    DK_ASSIGN(pipeline, Pipeline::find(txn.batch(), root));
    if (!has_ended || !pipeline || is_open(pipeline->phase(id))) return {};
  } else if (phase == StepPhase::Triggered) {
    for (bool is_withdrawn = true; is_withdrawn && step.open_runs() > 0;) {
      DK_ASSIGN(is_withdrawn, withdraw_trigger(txn, root, step.job()));
      if (is_withdrawn) step.set_open_runs(step.open_runs() - 1);
    }
    DK_TRY(pipeline->put(id, step));
  } else if (phase != StepPhase::Skipped || !is_unreported(step)) {
    return {};  // It keeps its outcome, which the ledger has too.
  }
  if (!is_open(pipeline->phase(id))) pipeline->reset(id, StepPhase::Waiting);
  return pipeline->write(txn.batch());
}

}  // namespace

Result<void> withdraw_failure_handlers(Txn& txn, const store::Root& root,
                                       const std::vector<StepId>& corrected, Instant now) {
  DK_ASSIGN(const auto pipeline, Pipeline::find(txn.batch(), root));
  if (!pipeline) return {};
  for (const StepId parent : corrected) {
    for (const StepId id : pipeline->graph().children(parent)) {
      DK_ASSIGN(const bool is_needless, is_needless_handler(*pipeline, id));
      if (is_needless) DK_TRY(withdraw_handler(txn, root, id, now));
    }
  }
  return {};
}

Result<void> correct_pipeline(Txn& txn, const store::JobState& state,
                              const store::DoneCommand& result, const store::Execution& row) {
  DK_ASSIGN(const auto outcome, find_corrected_outcome(txn, state.uid(), row));
  if (!row.is_backfill() && (outcome || !row.has_retry()))
    DK_TRY(record_forgone_children(txn, result, state, root_of(row)));
  return outcome ? take_late_result(txn, row, result, *outcome) : Result<void>();
}

}  // namespace dkron::state
