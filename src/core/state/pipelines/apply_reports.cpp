// What the runs that the old servers of a recovery have finished change in their pipeline runs.
//
// Reports come in any order and may stay incomplete, so they start nothing. A step whose turn they
// show to have come is skipped with the reason RESTORED, until its own run is reported.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/state/pipelines/rules.h"
#include "core/state/pipelines/run_order.h"
#include "core/state/pipelines/steps/parts.h"
#include "core/state/reasons.h"
#include "core/state/runs/open_run.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/runs/scheduled_time.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

using store::LedgerRow;
using store::RunSummary;

void mark_unreported(store::PipelineStep* step) {
  step->set_outcome(RunSummary::SKIPPED);
  step->set_reason(LedgerRow::RESTORED);
  step->clear_blocked_by();
  step->clear_never_started();
  step->clear_finished_at();
}

// Its trigger was skipped here, because the old servers are known to have launched it.
bool was_launched_elsewhere(const store::PipelineStep& step) {
  return may_have_run(step.reason()) && step.has_finished_at() && !is_unreported(step);
}

// No step may start without the values of those above it. So such a success stays in doubt until
// a user marks it with them, or nothing is left below it.
bool is_success_without_values(const store::PipelineStep& step) {
  return step.reason() == LedgerRow::FAILOVER && step.group() != 0 && step.open_runs() == 0;
}

// Records the step on its job, unless a later run of this report turns out to be its own.
void record_if_unstarted(Txn& txn, const store::Root& root, const std::string& job, Instant now) {
  txn.defer([root, job, now](Txn& later) -> Result<void> {
    DK_ASSIGN(const auto run, find_pipeline(later.batch(), root));
    DK_ASSIGN(const auto step, later.read<store::PipelineStep>(step_key(root, job)));
    if (!run || step.group() != 0 || !is_unsuccessful(step)) return {};
    DK_TRY(record_unstarted_step(later, *run, step, now));
    // A skip does not end the block of an earlier pipeline run.
    if (step.blocked_by().empty()) return {};
    return show_blocked(later, *run, job, step.blocked_by());
  });
}

Result<std::optional<Pipeline>> create_for_report(Txn& txn, const ReportedStep& reported,
                                                  const store::Execution& row, Instant time) {
  const bool is_root = reported.root.uid() == reported.uid;
  DK_ASSIGN(const auto job, txn.find_job(reported.root.uid()));
  // If its root is known, the pipeline run has been trimmed.
  DK_ASSIGN(const bool is_known, has_run(txn.batch(), reported.root.uid(), reported.root.group()));
  if (!job || (is_root ? reported.group != reported.root.group() : is_known || time.is_zero()))
    return std::nullopt;
  store::OpenGroup root;
  root.set_uid(reported.root.uid());
  root.set_group(reported.root.group());
  if (!time.is_zero()) model::set_time(root.mutable_scheduled_at(), time);
  if (is_root && (time.is_zero() || !row.repeats().empty()))
    root.set_kind(store::OpenGroup::MANUAL);
  if (row.is_backfill()) root.set_kind(store::OpenGroup::BACKFILL);
  if (is_root) root.set_manual_work(row.manual_work());
  if (is_root && row.has_inputs()) *root.mutable_inputs() = row.inputs();
  if (is_root) *root.mutable_step()->mutable_received() = row.step().received();
  DK_ASSIGN(auto pipeline, create_reported_pipeline(txn, job->definition, root));
  // It has not finished just now, so it raises no alert.
  *pipeline.run().mutable_finished_at() = row.finished_at();
  DK_ASSIGN(auto first, pipeline.step(kRootStep));
  mark_unreported(&first);
  DK_TRY(pipeline.put(kRootStep, std::move(first)));
  record_if_unstarted(txn, reported.root, job->state.name(), reported.now);
  return std::optional(std::move(pipeline));
}

// Whether the run is the root of a backfill that began after the time's pipeline run had ended.
Result<bool> repeats_time_of(Txn& txn, const store::PipelineRun& earlier,
                             const ReportedStep& reported, const store::Execution& row) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  return version >= kSafeDefaultsVersion && row.is_backfill() &&
         reported.uid == reported.root.uid() && reported.group == reported.root.group() &&
         !is_running(earlier) &&
         model::get_time(earlier.finished_at()) < Instant::from_unix_nanos(reported.group);
}

// If both sides have run the time, the run that stands for it here gets the result.
Result<std::optional<Pipeline>> find_for_report(Txn& txn, const ReportedStep& reported,
                                                const store::Execution& row) {
  DK_ASSIGN(auto own, Pipeline::find(txn.batch(), reported.root));
  if (own && own->run().superseded_by() == 0) return own;
  const Instant time = own ? model::get_time(own->run().scheduled_at()) : scheduled_time_of(row);
  if (!time.is_zero()) {
    DK_ASSIGN(const auto other, find_pipeline_at(txn.batch(), reported.root.uid(), time));
    DK_ASSIGN(const bool is_repeat,
              other && !own ? repeats_time_of(txn, *other, reported, row) : false);
    if (other && !is_repeat) return Pipeline::find(txn.batch(), other->root());
  }
  return own ? own : create_for_report(txn, reported, row, time);
}

class ReportedSteps {
 public:
  ReportedSteps(Txn& txn, Pipeline* pipeline, Instant now)
      : txn_(txn), pipeline_(*pipeline), graph_(pipeline->graph()), now_(now) {}

  bool is_new() const { return is_new_; }

  // Returns false if the pipeline run knows better.
  Result<bool> take_result(StepId id, const ReportedStep& reported,
                           const std::vector<store::Execution>& attempts) {
    DK_ASSIGN(auto step, pipeline_.step(id));
    const RunSummary::Outcome outcome = outcome_of(finished_run_of(attempts));
    const bool is_success = outcome == RunSummary::SUCCESS;
    const bool is_counted = step.group() == reported.group;
    const bool has_succeeded =
        pipeline_.phase(id) == StepPhase::Succeeded || is_success_without_values(step);
    const bool is_outdated =
        reported.group < step.group() || reported.root.group() != pipeline_.run().root().group();
    // The trigger for which the old servers launched the run may still wait here, and a repeating
    // step can still get it.
    const bool has_trigger = step.open_runs() > 0 && (is_counted || step.group() == 0);
    if (!has_trigger && (!graph_.is_repeating(id) || !is_running(pipeline_.run())))
      forget_recalled_trigger(txn_, reported.uid, reported.root, reported.group);
    DK_ASSIGN(const bool is_too_early, is_outdated_cleanup(pipeline_, id, reported.group));
    if (pipeline_.phase(id) == StepPhase::Started || !step.marked_by().empty() || is_too_early ||
        (has_succeeded && !is_counted && !graph_.is_repeating(id)) || (!is_success && is_outdated))
      return false;
    // The part has its result already.
    if (pipeline_.has_parts(id) && find_part_of_run(reported.group, &step) != nullptr) return true;
    DK_TRY(use_trigger(reported, &step));
    if (!is_counted) {
      if (!graph_.is_repeating(id)) step.clear_failed_runs();
      is_success ? step.set_succeeded_runs(step.succeeded_runs() + 1)
                 : step.set_failed_runs(step.failed_runs() + 1);
    }
    // Of several runs of a repeating step, a failure gives the outcome.
    if (!is_success || !graph_.is_repeating(id) || step.failed_runs() == 0 || is_counted)
      describe_run(reported, outcome, attempts, &step);
    DK_TRY(pipeline_.put(id, std::move(step)));
    DK_TRY(show_blocked(txn_, pipeline_.run(), graph_[id].job(), ""));
    DK_TRY(settle_forgone_run(id));
    return true;
  }

  // Of the steps that this cluster had seen to their end before it heard of the pipeline run.
  Result<void> take_recalled_results() {
    const store::Root root = pipeline_.run().root();
    for (StepId id = 0; id < graph_.size(); ++id) {
      const std::uint64_t uid = graph_[id].uid();
      DK_ASSIGN(const auto results, list_recalled_results(txn_.batch(), uid, root));
      for (const store::PipelineStep& result : results) {
        DK_ASSIGN(const auto attempts, read_attempts(txn_.batch(), uid, result.group()));
        if (attempts.empty()) continue;
        DK_TRY(take_result(id, {root, uid, result.group(), result.values(), now_}, attempts));
      }
    }
    return {};
  }

  Result<void> judge_steps_below(StepId changed) {
    std::vector<bool> is_below(graph_.size());
    for (StepId id = 0; id < graph_.size(); ++id) {
      const bool is_unrecorded =
          pipeline_.phase(id) <= StepPhase::Started || pipeline_.phase(id) == StepPhase::NotNeeded;
      if (is_below[id] || (id != kRootStep && is_new_)) DK_TRY(judge_step(id));
      if (is_unrecorded && is_unsuccessful(pipeline_.phase(id)))
        record_if_unstarted(txn_, pipeline_.run().root(), graph_[id].job(), now_);
      if (id == changed && graph_.is_repeating(id)) DK_TRY(judge_step(id));
      pipeline_.update_flags(id);
      if (id != changed && !is_below[id]) continue;
      for (const StepId child : graph_.children(id)) is_below[child] = true;
    }
    return accept_unneeded_values();
  }

 private:
  // The late success of a parent has recorded the step as missed, but it has run after all.
  Result<void> settle_forgone_run(StepId id) {
    DK_ASSIGN(auto job, txn_.find_job(graph_[id].job()));
    if (!job || !job->state.has_last_missed()) return {};
    const Instant missed_at = model::get_time(job->state.last_missed());
    DK_ASSIGN(const auto row,
              txn_.read<LedgerRow>(store::keys::ledger(job->state.uid(), missed_at)));
    if (row.reason() != LedgerRow::PARENT_LOST) return {};
    for (const StepId parent : graph_[id].parents()) {
      DK_ASSIGN(const auto above, pipeline_.step(parent));
      if (above.group() != row.blocked_by()) continue;
      *job->state.mutable_settled_missed() = job->state.last_missed();
      txn_.put_state(job->definition, &job->state);
    }
    return {};
  }

  // The reported run takes the place of one that is still to be launched here.
  Result<void> use_trigger(const ReportedStep& reported, store::PipelineStep* step) {
    if (step->open_runs() == 0) return {};
    DK_ASSIGN(const bool is_withdrawn, withdraw_trigger(txn_, pipeline_.run().root(), step->job()));
    if (!is_withdrawn) return {};
    step->set_open_runs(step->open_runs() - 1);
    forget_recalled_trigger(txn_, reported.uid, reported.root, reported.group);
    return {};
  }

  static void describe_run(const ReportedStep& reported, RunSummary::Outcome outcome,
                           const std::vector<store::Execution>& attempts,
                           store::PipelineStep* step) {
    const bool is_success = outcome == RunSummary::SUCCESS;
    const bool has_values = step->group() == reported.group && !step->values().empty();
    if (step->open_runs() == 0) step->set_group(reported.group);
    step->set_deciding_group(reported.group);
    step->set_outcome(outcome);
    step->set_is_lost(!is_success && std::ranges::any_of(attempts, &store::Execution::lost));
    step->set_never_started(std::ranges::all_of(attempts, &store::Execution::never_started));
    *step->mutable_finished_at() = attempts.back().finished_at();
    step->clear_reason();
    step->clear_blocked_by();
    step->clear_is_replaced();
    step->clear_warning();
    if (reported.values) *step->mutable_values() = *reported.values;
    if (!is_success || reported.values || has_values) return;
    mark_unreported(step);
    step->set_reason(LedgerRow::FAILOVER);
    *step->mutable_finished_at() = attempts.back().finished_at();
    step->set_warning("it succeeded, but the values that it passed on were lost in an outage");
  }

  Result<void> judge_step(StepId id) {
    const StepPhase phase = pipeline_.phase(id);
    if (phase == StepPhase::Requested || phase == StepPhase::Started || phase == StepPhase::LeftOut)
      return {};
    DK_ASSIGN(auto step, pipeline_.step(id));
    if (graph_.is_finally(id) && phase == StepPhase::Succeeded && step.marked_by().empty()) {
      DK_ASSIGN(const bool is_outdated, has_later_run_above(pipeline_, id, step.group()));
      if (is_outdated) return forget_cleanup(id, step);
    }
    DK_ASSIGN(const auto verdict, pipeline_.judge(id));
    DK_ASSIGN(const std::uint32_t triggers, pipeline_.count_triggers(id));
    const std::uint32_t runs = step.succeeded_runs() + step.failed_runs() + step.open_runs();
    step.set_triggers(triggers);
    if (!step.marked_by().empty() || step.group() != 0 || runs > step.open_runs() ||
        was_launched_elsewhere(step)) {
      if (phase == StepPhase::Succeeded && runs < triggers) {
        step.clear_group();
        mark_unreported(&step);
      }
      return graph_.is_repeating(id) ? pipeline_.put(id, std::move(step)) : Result<void>();
    }
    if (verdict.phase == StepPhase::Triggered || triggers > 0) return skip_due_step(id, step);
    if (phase == StepPhase::Triggered) {
      DK_ASSIGN(const bool is_withdrawn,
                withdraw_trigger(txn_, pipeline_.run().root(), step.job()));
      if (is_withdrawn) step.set_open_runs(step.open_runs() - 1);
      DK_TRY(pipeline_.put(id, step));
      if (is_open(pipeline_.phase(id))) return {};
    }
    if (verdict.phase == StepPhase::Waiting) return {};
    // A step that a node has reported was not blocked, whatever is known of its parents.
    DK_ASSIGN(const bool is_recalled,
              has_recalled_trigger(txn_.batch(), graph_[id].uid(), pipeline_.run().root()));
    return is_recalled && verdict.phase == StepPhase::Blocked ? skip_due_step(id, step)
                                                              : put_verdict(id, verdict);
  }

  Result<void> forget_cleanup(StepId id, const store::PipelineStep& outdated) {
    store::PipelineStep step;
    step.set_job(outdated.job());
    step.set_uid(outdated.uid());
    mark_unreported(&step);
    return pipeline_.put(id, std::move(step));
  }

  // A trigger that this cluster has already made stays, and so does its reason for a skip.
  Result<void> skip_due_step(StepId id, store::PipelineStep step) {
    const StepPhase phase = pipeline_.phase(id);
    if (phase != StepPhase::Triggered && phase != StepPhase::Skipped) {
      mark_unreported(&step);
      DK_TRY(show_blocked(txn_, pipeline_.run(), step.job(), ""));
    }
    return pipeline_.put(id, std::move(step));
  }

  // A step that a doubtful one blocks may have run too; see Pipeline::is_uncertain().
  Result<void> put_verdict(StepId id, const Pipeline::Verdict& verdict) {
    DK_TRY(pipeline_.put(id, verdict));
    if (verdict.phase != StepPhase::Blocked)
      return show_blocked(txn_, pipeline_.run(), graph_[id].job(), "");
    DK_ASSIGN(const bool is_doubtful, pipeline_.is_uncertain(verdict.parent));
    return is_doubtful ? pipeline_.doubt_block(id, now_) : Result<void>();
  }

  Result<void> accept_unneeded_values() {
    std::vector<bool> has_work_below(graph_.size());
    for (StepId id = graph_.size(); id-- > 0;) {
      if (pipeline_.phase(id) == StepPhase::Skipped && !has_work_below[id]) {
        DK_ASSIGN(auto step, pipeline_.step(id));
        if (is_success_without_values(step)) {
          step.set_outcome(RunSummary::SUCCESS);
          step.clear_reason();
          step.clear_warning();
          DK_TRY(pipeline_.put(id, std::move(step)));
        }
      }
      if (pipeline_.phase(id) >= StepPhase::Succeeded && !has_work_below[id]) continue;
      for (const StepId parent : graph_[id].parents()) has_work_below[parent] = true;
    }
    return {};
  }

  Txn& txn_;
  Pipeline& pipeline_;
  const PipelineGraph& graph_;
  const Instant now_;
  // Only a run that a report has just created has finished with steps that still wait.
  const bool is_new_ = pipeline_.run().has_finished_at() && pipeline_.count(StepFlag::Done) == 0;
};

}  // namespace

Result<void> record_reported_step(Txn& txn, const ReportedStep& reported) {
  DK_ASSERT(reported.root.uid() != 0);
  DK_ASSIGN(const auto attempts, read_attempts(txn.batch(), reported.uid, reported.group));
  if (attempts.empty()) return {};
  DK_ASSIGN(auto pipeline, find_for_report(txn, reported, attempts.back()));
  if (!pipeline) return {};
  ReportedSteps steps(txn, &*pipeline, reported.now);
  const auto id = pipeline->graph().find(attempts.back().job_name());
  DK_ASSIGN(const bool is_taken, id ? steps.take_result(*id, reported, attempts) : false);
  if (!is_taken && !steps.is_new()) return {};
  if (steps.is_new()) DK_TRY(steps.take_recalled_results());
  DK_TRY(steps.judge_steps_below(id.value_or(kRootStep)));
  return save_and_advance(txn, &*pipeline, reported.now);
}

Result<bool> clear_unreported_steps(Txn& txn, Pipeline* pipeline) {
  // The old servers know a run that began with a mark here under another ID, if at all.
  DK_ASSIGN(const auto root, pipeline->step(kRootStep));
  if (is_running(pipeline->run()) || (root.group() == 0 && !root.marked_by().empty())) return false;
  Pipeline cleared = *pipeline;
  for (StepId id = 0; id < cleared.graph().size(); ++id) {
    if (!is_unsuccessful(cleared.phase(id))) continue;
    DK_ASSIGN(auto step, cleared.step(id));
    DK_ASSIGN(const bool was_launched,
              has_recalled_trigger(txn.batch(), step.uid(), cleared.run().root()));
    if (id != kRootStep && is_unreported(step)) {
      step.set_never_started(true);
      step.clear_finished_at();
    }
    if (was_launched || may_have_run(step)) return false;
    if (cleared.phase(id) == StepPhase::Blocked) step.clear_finished_at();
    DK_TRY(cleared.put(id, std::move(step)));
  }
  *pipeline = std::move(cleared);
  DK_TRY(pipeline->write(txn.batch()));
  return true;
}

}  // namespace dkron::state
