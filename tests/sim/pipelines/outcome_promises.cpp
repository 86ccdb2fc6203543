// The promises about the outcomes of steps and of pipeline runs.
#include <set>

#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "pipelines/transition.h"

namespace dkron::sim {
namespace {

using store::LedgerRow;
using store::PipelineGraph;
using store::RunSummary;

// A run has every job that was below its root when it began, and keeps that graph.
class GraphPromise final : public PipelinePromise {
  void check(const Transition& t) override {
    for (const auto& [name, step] : t.before.steps) {
      t.expect(t.after.steps.contains(name) && t.after.steps.at(name).parents == step.parents, name,
               "the graph of a pipeline run changes");
    }
    if (!t.is_new()) return;
    for (const auto& job :
         must(state::list_messages<store::JobDefinition>(t.reader_before, "j/"))) {
      std::vector<std::string> parents = model::parents_of(job);
      std::erase_if(parents, [&t](const auto& name) { return !t.after.steps.contains(name); });
      const auto step = t.after.steps.find(job.name());
      t.expect(step == t.after.steps.end()
                   ? parents.empty()
                   : std::ranges::is_permutation(parents, step->second.parents),
               job.name(), "a new pipeline run does not have the current dependencies");
    }
  }
};

// Every step gets exactly one outcome, for a reason.
class OutcomePromise final : public PipelinePromise {
  void check(const Transition& t) override {
    for (const auto& [name, step] : t.after.steps) {
      t.expect(!t.after.is_finished() || step.has_outcome() || t.after.is_outside_backfill(name),
               name, "a step of a finished pipeline run has no outcome");
      if (t.decides(name)) check_reason(t, name, step);
      if (t.before.steps.empty() || t.is_resume() || t.is_recall()) continue;
      const StepRows& earlier = t.before.steps.at(name);
      if (!earlier.has_outcome() || earlier.may_have_run()) continue;
      // The late success of a parent leaves a part undone.
      const bool may_run_again =
          step.repeats && (!t.before.is_finished() || step.row.reason() == LedgerRow::PARENT_LOST);
      t.expect(may_run_again || step.is(earlier.row.outcome()), name,
               "a step gets a second outcome");
    }
  }

  static void check_reason(const Transition& t, const std::string& name, const StepRows& step) {
    t.expect(!step.is(RunSummary::SKIPPED) || step.row.reason() != LedgerRow::NONE, name,
             "a step is skipped without a reason");
    t.expect(!step.is(RunSummary::BLOCKED) || step.ancestors.contains(step.row.blocked_by()), name,
             "a step is blocked by a job that is not above it");
    // The late success of a lost run starts no children.
    const bool is_due = std::ranges::all_of(step.parents, [&t](const std::string& parent) {
      const StepRows& above = t.after.steps.at(parent);
      return above.is(RunSummary::SUCCESS) && above.row.failed_runs() == 0 &&
             !above.row.is_replaced();
    });
    if (is_due && step.node.condition() != PipelineGraph::FAILURE &&
        step.node.outside_parent().empty())
      t.expect(!step.is(RunSummary::BLOCKED) && !step.is(RunSummary::NOT_NEEDED), name,
               "a step is dropped although its parents have succeeded");
  }
};

// The step, the run index and the job show the same outcome.
class ViewsPromise final : public PipelinePromise {
  void check(const Transition& t) override {
    if (t.is_new()) watched_.insert(t.after.id());
    for (const auto& [name, run] : t.ended) check_ended(t, name, run);
    for (const auto& [name, step] : t.after.steps) {
      const StepKey key{t.after.id(), name};
      if (t.is_resume() || t.is_recall() || step.row.is_lost()) failed_.erase(key);
      t.expect(!failed_.contains(key) || !step.is(RunSummary::SUCCESS), name,
               "a step succeeds although one of its runs has failed");
      if (t.decides(name) && step.is_unsuccessful() && !t.ended.contains(name))
        check_unstarted(t, name, step);
    }
  }

  void check_ended(const Transition& t, const std::string& name, const RunSummary& run) {
    const StepRows& step = t.after.steps.at(name);
    const auto job = t.find_job(name);
    // After a recovery, the results of a run and of its resume can arrive in any order.
    if (!step.repeats && step.row.group() > run.time()) return;
    if (step.repeats && run.outcome() == RunSummary::FAILED && job &&
        job->definition.concurrency() != "replace")
      failed_.emplace(t.after.id(), name);
    if (step.repeats || !step.has_outcome() || t.is_recall()) return;
    t.expect(step.is(run.outcome()) && step.row.group() == run.time(), name,
             "a step and the run index disagree");
    if (job && job->state.status_group() == run.time() && job->state.open_groups() == 0 &&
        !step.row.is_replaced())
      t.expect((job->state.status() == "success") == step.is(RunSummary::SUCCESS), name,
               "a step and the status of its job disagree");
  }

  void check_unstarted(const Transition& t, const std::string& name, const StepRows& step) {
    const auto job = t.find_job(name);
    // The index got this outcome before the backfill began that has left out the root.
    if (t.before.run.has_unstarted_root() && step.parents.empty()) return;
    // A step that a resume leaves blocked keeps its first row.
    if (step.is(RunSummary::BLOCKED) &&
        (!blocked_.emplace(t.after.id(), name).second || !watched_.contains(t.after.id()) ||
         t.after.is_outside_backfill(name) || (job && job->definition.disabled())))
      return;
    const LedgerRow::Reason reason = step.row.reason();
    if (!job || reason == LedgerRow::DELETED || reason == LedgerRow::RESTORED ||
        step.row.group() != 0)
      return;
    // Neither is an outcome yet: the step may have run, or it waits for its turn after a mark.
    if (reason == LedgerRow::FAILOVER ||
        (reason == LedgerRow::ACTIVE_RUNS && t.after.run.stop() == store::PipelineRun::AT_LIMIT))
      return;
    const bool is_listed = std::ranges::any_of(t.indexed, [&](const RunSummary& run) {
      const bool is_missed = run.outcome() == RunSummary::MISSED && run.reason() == reason;
      return run.job() == name && (step.repeats || step.is(run.outcome()) || is_missed);
    });
    t.expect(is_listed, name, "the run index lacks the outcome of a step that did not start");
  }

  std::set<PipelineId> watched_;  // Since they began.
  std::set<StepKey> failed_;
  std::set<StepKey> blocked_;
};

// A run that does not succeed needs attention until it, or a later regular run, succeeds, or until
// its time is no longer owed.
class AttentionPromise final : public PipelinePromise {
  void check(const Transition& t) override {
    for (const auto& [name, step] : t.after.steps) {
      if (!t.decides(name) || !step.is(RunSummary::BLOCKED) || t.after.run.is_backfill()) continue;
      const auto job = t.find_job(name);
      t.expect(!job || job->definition.disabled() || !job->state.blocked_by().empty() ||
                   job->state.blocked_run() > t.after.id().second ||
                   job->state.uid() != step.node.uid(),
               name, "a blocked job does not say so");
    }
    const std::string& name = t.after.run.job();
    const auto root = t.find_job(name);
    const auto earlier = must(state::find_job_rows(t.reader_before, name));
    if (!root || !earlier) return;
    const std::int64_t shown = root->state.pipelines().failed_run();
    const std::int64_t shown_before = earlier->state.pipelines().failed_run();
    if (shown == t.after.id().second) {
      const auto cause = t.after.steps.find(root->state.pipelines().failed_step());
      t.expect(cause != t.after.steps.end() && cause->second.leaves_work(), name,
               "a pipeline run needs attention for a step that has not failed");
    }
    if (shown != 0 || root->state.dependent_jobs().empty()) return;
    t.expect(!t.finishes() || !needs_attention(t, t.after.id().second), name,
             "a failed pipeline run needs no attention");
    t.expect(shown_before == 0 || !needs_attention(t, shown_before), name,
             "a failed pipeline run is forgotten");
  }

  static bool needs_attention(const Transition& t, std::int64_t group) {
    store::Root root = t.after.run.root();
    root.set_group(group);
    const PipelineRows rows = PipelineRows::read(t.reader, root);
    if (!rows.is_finished() || !rows.has_failure() || rows.run.superseded_by() != 0 ||
        rows.run.is_dismissed())
      return false;
    return std::ranges::none_of(t.siblings(), [&](const store::PipelineRun& run) {
      return run.root().group() > group && !run.is_backfill() && run.has_finished_at() &&
             !PipelineRows::read(t.reader, run.root()).has_failure();
    });
  }
};

// A `finally` step runs when everything above it has an outcome, and again if one of those does.
class FinallyPromise final : public PipelinePromise {
  void check(const Transition& t) override {
    for (const auto& [name, step] : t.after.steps) {
      if (!step.is_finally() || step.parents.empty() || t.after.is_outside_backfill(name)) continue;
      const StepKey key{t.after.id(), name};
      for (const auto& [above, distance] : step.ancestors) {
        if (t.is_recall()) break;
        if (t.launched.contains(above)) owed_.insert(key);
        t.expect(!t.launched.contains(name) || t.after.steps.at(above).has_outcome() ||
                     t.after.is_outside_backfill(above),
                 name, "a finally step starts before a step above it has an outcome");
      }
      // Neither a run that may be in progress nor one of the lost servers is repeated unasked.
      if (t.launched.contains(name)) is_recalled_[key] = t.is_recall();
      if (t.decides(name) || step.may_have_run() || is_recalled_[key]) owed_.erase(key);
      if (!step.node.outside_parent().empty()) continue;
      if (!step.is_reachable && t.after.run.skips_unreachable()) continue;
      const LedgerRow::Reason reason = step.row.reason();
      const bool is_dropped = step.is(RunSummary::BLOCKED) || step.is(RunSummary::NOT_NEEDED) ||
                              reason == LedgerRow::CONCURRENCY || reason == LedgerRow::CANCELED;
      t.expect(!t.decides(name) || !is_dropped, name, "a finally step does not run");
      t.expect(!t.finishes() || !owed_.contains(key), name,
               "a finally step does not run again after a resume");
    }
  }

  std::set<StepKey> owed_;
  std::map<StepKey, bool> is_recalled_;
};

}  // namespace

void add_outcome_promises(PipelinePromises* promises) {
  promises->emplace("graph", std::make_unique<GraphPromise>());
  promises->emplace("outcome", std::make_unique<OutcomePromise>());
  promises->emplace("views", std::make_unique<ViewsPromise>());
  promises->emplace("attention", std::make_unique<AttentionPromise>());
  promises->emplace("finally", std::make_unique<FinallyPromise>());
}

}  // namespace dkron::sim
