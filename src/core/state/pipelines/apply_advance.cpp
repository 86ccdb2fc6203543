// Advancing a pipeline run: triggering, blocking or canceling the steps whose turn has come.
//
// Steps are visited in the order of the graph, so each is visited once. One entry changes only so
// many. The run is then "behind", and the leader proposes AdvancePipeline until it no longer is.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/state/pipelines/lost_region.h"
#include "core/state/pipelines/rules.h"
#include "core/state/pipelines/run_order.h"
#include "core/state/pipelines/steps/missing_values.h"
#include "core/state/pipelines/steps/parts.h"
#include "core/state/runs/rules.h"
#include "core/state/start/facts.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

using store::PipelineRun;

// These limits are part of the replicated semantics. Beyond the budget of its entry, each command
// may change a few steps, so that many small pipelines in one entry do not fall behind.
constexpr std::size_t kStepChangesPerCommand = 4;
// Starting one of them rewrites the row.
constexpr int kChildrenPerFollowUp = 64;

class StepSweep {
 public:
  StepSweep(Txn& txn, Pipeline* pipeline, const Txn::ChangedPipeline& change)
      : txn_(txn), pipeline_(*pipeline), graph_(pipeline->graph()), change_(change) {}

  Result<void> run() {
    PipelineRun& run = pipeline_.run();
    std::vector<bool> is_due(graph_.size(), !change_.step);
    StepId last = change_.step.value_or(graph_.size() - 1);
    for (StepId id = change_.step.value_or(kRootStep); id <= last && !run.is_behind(); ++id) {
      if (id != change_.step && (!is_due[id] || pipeline_.has(id, StepFlag::Settled))) continue;
      const char before = run.progress()[id];
      DK_TRY(visit(id));
      if (!run.is_behind()) pipeline_.update_flags(id);
      if (is_open(pipeline_.phase(id)) && !graph_.is_repeating(id)) continue;
      if (id != change_.step && run.progress()[id] == before) continue;
      for (const StepId child : graph_.children(id)) {
        is_due[child] = true;
        last = std::max(last, child);
      }
    }
    DK_TRY(flush_triggers());
    DK_TRY(store_advanced(txn_, &pipeline_, change_.now));
    // This changes the run again, so it comes after the run is stored.
    for (const store::PipelineStep& step : canceled_)
      DK_TRY(cancel_open_step(txn_, run, step, change_.now));
    return {};
  }

 private:
  // False if the entry may change no further step.
  bool take_budget() {
    const bool is_left = ++changes_ <= kStepChangesPerCommand || txn_.take_step_budget();
    if (!is_left) pipeline_.run().set_is_behind(true);
    return is_left;
  }

  StepChange change_of(StepId id) const { return {id, txn_.index(), change_.now}; }

  Result<void> visit(StepId id) {
    if (pipeline_.has(id, StepFlag::Done)) return {};
    if (is_canceled(pipeline_.run()) && !graph_.is_cleanup(id)) return cancel(id);
    if (pipeline_.phase(id) == StepPhase::Requested) return trigger_requested(id);
    if (graph_.is_repeating(id)) DK_TRY(trigger_repeating(id));
    if (!is_untriggered(pipeline_.phase(id)) || pipeline_.run().is_behind()) return {};
    const bool was_blocked = pipeline_.phase(id) == StepPhase::Unblocked;
    DK_ASSIGN(const auto verdict, judge_start(pipeline_, id));
    if ((verdict.phase == StepPhase::Waiting && !was_blocked) || !take_budget()) return {};
    if (verdict.phase == StepPhase::Triggered) return trigger(id, 1);
    if (verdict.phase == StepPhase::Waiting) {
      pipeline_.reset(id, StepPhase::Waiting);
    } else {
      DK_TRY(pipeline_.put(id, verdict));
      DK_TRY(claim_by_parents(change_of(id), &pipeline_));
    }
    if (verdict.phase != StepPhase::Blocked)
      return was_blocked ? show_blocked(txn_, pipeline_.run(), graph_[id].job(), "")
                         : Result<void>();
    DK_ASSIGN(const bool is_doubtful, is_block_doubtful(id, verdict.parent));
    if (is_doubtful) DK_TRY(pipeline_.doubt_block(id, change_.now));
    DK_ASSIGN(const auto step, pipeline_.step(id));
    if (!was_blocked) DK_TRY(record_unstarted_step(txn_, pipeline_.run(), step, change_.now));
    return show_blocked(txn_, pipeline_.run(), step.job(), step.blocked_by());
  }

  // Whether servers that are now lost can have run the step that `parent` has just blocked.
  Result<bool> is_block_doubtful(StepId id, StepId parent) const {
    if (pipeline_.run().stop() == PipelineRun::RESTORED) return true;
    DK_ASSIGN(const bool is_in_lost_region, may_have_run_elsewhere(pipeline_, id, change_.now));
    DK_ASSIGN(const ClusterVersion version, txn_.cluster_version());
    if (is_in_lost_region || version < kUnreportedStepsVersion) return is_in_lost_region;
    if (pipeline_.phase(parent) == StepPhase::Failed)
      return was_lost_step_passed(pipeline_, parent);
    DK_ASSIGN(const auto above, pipeline_.step(parent));
    if (pipeline_.phase(parent) != StepPhase::Blocked &&
        above.reason() != store::LedgerRow::RESTORED)
      return false;
    return pipeline_.is_uncertain(parent);
  }

  Result<void> trigger_requested(StepId id) {
    if (!take_budget()) return {};
    // A run that was recalled for an earlier, lost resume must not stand for this one.
    DK_ASSIGN(auto state, txn_.read<store::JobState>(store::keys::state(graph_[id].uid())));
    DK_TRY(take_recalled_trigger(txn_, pipeline_.run().root(), change_.now, &state));
    DK_ASSIGN(const bool has_due_parts, pipeline_.has_parts(id) ? trigger_due_parts(id) : false);
    if (!has_due_parts) {
      DK_ASSIGN(const std::uint32_t triggers, pipeline_.count_triggers(id));
      DK_TRY(trigger(id, triggers));
    }
    if (is_untriggered(pipeline_.phase(id))) return {};  // The entry's budget has ended.
    return claim_by_request(change_of(id), &pipeline_);
  }

  Result<void> trigger_repeating(StepId id) {
    if (pipeline_.has_parts(id)) return trigger_due_parts(id).transform([](bool) {});
    DK_ASSIGN(const std::uint32_t triggers, pipeline_.count_triggers(id));
    DK_ASSIGN(auto step, pipeline_.step(id));
    if (triggers < step.triggers()) {  // A late result has changed the outcome of a parent.
      step.set_triggers(triggers);
      return pipeline_.put(id, std::move(step));
    }
    for (std::uint32_t next = step.triggers(); next < triggers && take_budget(); ++next) {
      // A follow-up lists a job only once, so that a repeated command starts nothing.
      if (next > step.triggers()) DK_TRY(flush_triggers());
      DK_TRY(trigger(id, next + 1));
    }
    return {};
  }

  // Returns whether any was due.
  Result<bool> trigger_due_parts(StepId id) {
    DK_ASSIGN(const auto step, pipeline_.step(id));
    DK_ASSIGN(const auto due, list_due_parts(pipeline_, id, step));
    for (const PartId part : due) {
      if (part != due.front()) DK_TRY(flush_triggers());
      if (!take_budget()) break;
      DK_TRY(trigger(id, 0, part));
    }
    return !due.empty();
  }

  Result<void> trigger(StepId id, std::uint32_t triggers, PartId part = 0) {
    DK_ASSIGN(auto step, pipeline_.step(id));
    step.set_triggers(triggers);
    store::PipelineStep& own = part != 0 ? *step.add_parts() : step;
    own.set_part(part);
    const PipelineRun::Stop stop = pipeline_.run().stop();
    const bool starts = stop != PipelineRun::RESTORED && stop != PipelineRun::AT_LIMIT;
    if (starts) {
      if (own.open_runs() == 0) own.clear_group();
      own.set_open_runs(own.open_runs() + 1);
      follow_up_.add_children(step.job());
      if (follow_up_.children_size() == kChildrenPerFollowUp) DK_TRY(flush_triggers());
    } else if (stop == PipelineRun::RESTORED) {
      own.set_outcome(store::RunSummary::SKIPPED);
      own.set_reason(store::LedgerRow::RESTORED);
      DK_TRY(record_unstarted_step(txn_, pipeline_.run(), skipped_step(step.job(), own.reason()),
                                   change_.now));
    } else {
      own.set_outcome(store::RunSummary::SKIPPED);
      own.set_reason(store::LedgerRow::ACTIVE_RUNS);
      own.set_never_started(true);
    }
    if (part != 0) derive_from_parts(&step);
    DK_TRY(pipeline_.put(id, std::move(step)));
    return starts ? claim_by_parents(change_of(id), &pipeline_) : Result<void>();
  }

  Result<void> flush_triggers() {
    if (follow_up_.children().empty()) return {};
    if (change_.ended.group() != 0) *follow_up_.mutable_parent() = change_.ended;
    return open_pipeline_follow_up(txn_, change_.root, std::exchange(follow_up_, {}));
  }

  Result<void> cancel(StepId id) {
    if (graph_.follows(id, true) && !is_untriggered(pipeline_.phase(id)))
      DK_TRY(skip_due_parts(id, store::LedgerRow::CANCELED, &pipeline_));
    const StepPhase phase = pipeline_.phase(id);
    if (phase > StepPhase::Started || pipeline_.has(id, StepFlag::IsCanceling) || !take_budget())
      return {};
    DK_ASSIGN(auto step, pipeline_.step(id));
    if (is_open(phase)) {
      pipeline_.set(id, StepFlag::IsCanceling, true);
      canceled_.push_back(std::move(step));
      return {};
    }
    DK_ASSIGN(const auto verdict, pipeline_.judge(id));
    if (phase != StepPhase::Requested &&
        (!graph_.follows(id, true) || verdict.phase == StepPhase::NotNeeded)) {
      DK_TRY(pipeline_.put(id, Pipeline::Verdict{StepPhase::NotNeeded}));
    } else {
      step.set_outcome(store::RunSummary::CANCELED);
      step.set_reason(store::LedgerRow::CANCELED);
      step.set_never_started(true);
      model::set_time(step.mutable_finished_at(), change_.now);
      DK_TRY(record_unstarted_step(txn_, pipeline_.run(), step, change_.now));
      DK_TRY(pipeline_.put(id, std::move(step)));
    }
    return claim_by_parents(change_of(id), &pipeline_);
  }

  Txn& txn_;
  Pipeline& pipeline_;
  const PipelineGraph& graph_;
  const Txn::ChangedPipeline& change_;
  std::size_t changes_ = 0;
  store::FollowUp follow_up_;
  std::vector<store::PipelineStep> canceled_;
};

// The rows of its open steps were ended on their way into the store.
Result<std::optional<Pipeline>> stop_restored(Txn& txn, const store::Root& root) {
  DK_ASSIGN(auto pipeline, Pipeline::find(txn.batch(), root));
  if (!pipeline || !pipeline->run().is_active()) {
    txn.batch().erase(active_run_key(root));
    return std::nullopt;
  }
  for (StepId id = 0; id < pipeline->graph().size(); ++id) {
    if (!is_open(pipeline->phase(id))) continue;
    DK_ASSIGN(auto step, pipeline->step(id));
    DK_TRY(pipeline->put(id, std::move(step)));
  }
  pipeline->run().set_stop(PipelineRun::RESTORED);
  pipeline->run().clear_is_behind();
  return pipeline;
}

}  // namespace

Result<void> save_and_advance(Txn& txn, Pipeline* pipeline, Instant now,
                              std::optional<StepId> changed, const store::Root& ended) {
  // A run of version 9 has not been advanced by these rules yet.
  if (pipeline->run().graph_id() == 0) changed.reset();
  auto& pending = txn.changed_pipelines();
  const store::Root& root = pipeline->run().root();
  const auto [change, is_new] = pending.try_emplace(
      {root.uid(), root.group()}, Txn::ChangedPipeline{root, changed, now, ended});
  if (!is_new) {
    if (change->second.step != changed) changed.reset();
    change->second = {root, changed, now, ended, std::move(change->second.corrected)};
  }
  return pipeline->write(txn.batch());
}

Result<void> advance_pipelines(Txn& txn) {
  for (auto& pending = txn.changed_pipelines(); !pending.empty();) {
    const Txn::ChangedPipeline change = std::move(pending.extract(pending.begin()).mapped());
    if (!change.corrected.empty())
      DK_TRY(withdraw_failure_handlers(txn, change.root, change.corrected, change.now));
    DK_ASSIGN(auto pipeline, Pipeline::find(txn.batch(), change.root));
    if (!pipeline || pipeline->run().is_behind()) continue;
    DK_TRY(StepSweep(txn, &*pipeline, change).run());
    if (pipeline->run().is_behind()) DK_TRY(open_pipeline_follow_up(txn, change.root, {}));
  }
  return {};
}

Result<Outcome> apply_advance_pipeline(Txn& txn, const store::AdvancePipelineCommand& command) {
  const std::string key = store::keys::follow_up(command.uid(), command.number());
  DK_ASSIGN(const auto follow_up, txn.find<store::FollowUp>(key));
  if (!follow_up || !follow_up->children().empty())
    return refuse(ErrorCode::Conflict, "the pipeline run has already been advanced");
  txn.batch().erase(key);
  DK_ASSIGN(const auto root, txn.batch().get(store::keys::name_of(follow_up->root().uid())));
  if (!root) DK_TRY(erase_steps_of_root(txn, follow_up->root().uid(), follow_up->root().group()));
  DK_ASSIGN(auto pipeline, Pipeline::find(txn.batch(), follow_up->root()));
  if (!pipeline) return Outcome{};
  pipeline->run().clear_is_behind();
  DK_TRY(save_and_advance(txn, &*pipeline, model::get_time(command.now())));
  return Outcome{};
}

Result<bool> end_restored_pipelines(Txn& restored, Instant now) {
  // The budget ends before this list does.
  DK_ASSIGN(const auto unfinished, list_active_runs(restored.batch(), std::string(kActiveRunRows),
                                                    model::kActiveRunsLimit));
  for (const ActiveRun& active : unfinished) {
    if (!restored.take_step_budget()) return false;
    DK_ASSIGN(auto pipeline, stop_restored(restored, active.root));
    if (!pipeline) continue;
    DK_TRY(StepSweep(restored, &*pipeline, {active.root, std::nullopt, now, {}}).run());
    if (pipeline->run().is_behind()) return false;
  }
  return true;
}

Result<void> end_copied_pipeline(Txn& txn, const store::Root& root, Instant now) {
  DK_ASSIGN(auto pipeline, stop_restored(txn, root));
  return pipeline ? save_and_advance(txn, &*pipeline, now) : Result<void>();
}

}  // namespace dkron::state
