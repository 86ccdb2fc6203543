#include "core/state/pipelines/resume_plan.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/pipelines/root_backfill.h"
#include "core/state/pipelines/steps/done_nodes.h"
#include "core/state/pipelines/steps/missing_values.h"
#include "core/state/pipelines/steps/repairs.h"
#include "core/state/pipelines/version9/verdicts.h"
#include "core/state/reasons.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/start/policy.h"
#include "core/state/subject.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "domain/model/values.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

constexpr ClusterVersion kRepeatedCleanupVersion = 11;
constexpr ClusterVersion kUndoneChildrenVersion = 11;
constexpr ClusterVersion kLowerHandlersVersion = 11;

// Empty unless a backfill or a restart is about to run the run's scheduled time.
Result<std::string> why_time_is_taken(const store::Reader& reader, const Pipeline& pipeline) {
  const store::PipelineRun& run = pipeline.run();
  if (!run.has_scheduled_at()) return "";
  const std::uint64_t uid = run.root().uid();
  const Instant time = model::get_time(run.scheduled_at());
  DK_ASSIGN(const bool is_pending, is_pending_in_backfill(reader, uid, time));
  if (is_pending) return "a backfill is about to run its scheduled time";
  if (!is_unsuccessful(pipeline.phase(kRootStep))) return "";
  DK_ASSIGN(const auto row, read_message<store::LedgerRow>(reader, store::keys::ledger(uid, time)));
  const bool is_queued = row.group() == 0 && row.reason() == store::LedgerRow::QUEUED;
  return is_queued ? "its scheduled time is about to be started again" : "";
}

// Whether a value may have differed between the runs of a repeating step.
Result<bool> had_different_values(const Pipeline& pipeline, StepId id) {
  const PipelineGraph& graph = pipeline.graph();
  DK_ASSIGN(const std::uint32_t triggers, pipeline.count_triggers(id));
  if (triggers < 2 || pipeline.has_parts(id)) return false;
  std::map<std::string, std::string> values;
  for (const StepId parent : graph[id].parents()) {
    if (!pipeline.has(parent, StepFlag::HasValues)) continue;
    DK_ASSIGN(const auto step, pipeline.step(parent));
    if (graph.is_repeating(parent) && step.succeeded_runs() > 1) return true;
    for (const auto& [name, value] : step.values()) {
      if (values.try_emplace(name, value).first->second != value) return true;
    }
  }
  return false;
}

// A row with only the nodes on which the step has succeeded, and the values that it has so far.
Result<store::PipelineStep> read_done_nodes(const Pipeline& pipeline, StepId id) {
  DK_ASSIGN(const auto step, pipeline.step(id));
  store::PipelineStep kept;
  if (step.outcome() == store::RunSummary::SUCCESS) return kept;
  *kept.mutable_done_nodes() = step.done_nodes();
  *kept.mutable_values() = step.values();
  // Late results and reports do not update the row's list.
  DK_ASSIGN(const auto run, read_finished_run(pipeline.reader(), step.uid(), step.group()));
  if (outcome_of(run) != store::RunSummary::SUCCESS) add_done_nodes(run, kept.mutable_done_nodes());
  return kept;
}

// One pass over the graph, from the root down.
class StepReopener {
 public:
  StepReopener(const store::Reader& reader, ClusterVersion version, const ResumeChoice& choice,
               Pipeline* pipeline)
      : reader_(reader),
        version_(version),
        choice_(choice),
        pipeline_(*pipeline),
        graph_(pipeline->graph()),
        from_(graph_.find(choice.request.from_step())),
        marked_(graph_.find(choice.request.marked_step())),
        marks_(graph_.size()) {}

  Result<ResumePlan> run() {
    find_open_steps();
    DK_ASSIGN(plan_.refusal, check_request());
    for (StepId id = 0; plan_.refusal.empty() && id < graph_.size(); ++id) {
      for (const StepId parent : graph_[id].parents()) {
        marks_[id].is_affected |= marks_[parent].is_affected;
        marks_[id].follows_start |= marks_[parent].follows_start;
      }
      DK_TRY(visit(id));
      if (marks_[id].is_affected) pipeline_.update_flags(id);
    }
    if (plan_.refusal.empty() && (!plan_.jobs.empty() || restarts_cleanup_) &&
        !choice_.has_started) {
      DK_ASSIGN(plan_.refusal, check_start());
      plan_.is_at_limit = !plan_.refusal.empty();
      plan_.awaits_turn = plan_.is_at_limit && marked_ && version_ >= kSafeDefaultsVersion;
      if (plan_.awaits_turn) plan_.refusal.clear();
    }
    if (!plan_.refusal.empty()) {
      return ResumePlan{.refusal = plan_.refusal,
                        .is_at_limit = plan_.is_at_limit,
                        .needs_consent = plan_.needs_consent};
    }
    std::ranges::sort(plan_.jobs);
    return plan_;
  }

 private:
  struct Marks {
    bool has_open_below = false;
    bool has_open_cleanup_below = false;
    bool has_pending_handler_below = false;  // Of a failure that its start would reset.
    bool is_affected = false;                // It, or a step above it, is started or marked.
    bool follows_start = false;              // The same, without marks.
    bool is_needless = false;                // After a mark, its turn never comes.
  };

  bool is_repeated(StepId id) const {
    return from_ && (choice_.repeated.empty() || choice_.repeated[id]);
  }

  bool has_consent(StepId id) const {
    return choice_.request.include_may_have_run() || id == from_ || id == choice_.named ||
           (!choice_.repeated.empty() && choice_.repeated[id]);
  }

  void find_open_steps() {
    for (StepId id = graph_.size(); id-- > 0;) {
      if (!is_open(pipeline_.phase(id)) && !marks_[id].has_open_below) continue;
      const bool has_cleanup = marks_[id].has_open_cleanup_below || graph_.is_finally(id);
      const bool has_handler =
          version_ >= kLowerHandlersVersion && pipeline_.phase(id) != StepPhase::Succeeded &&
          (marks_[id].has_pending_handler_below || has_pending_failure_handler(id));
      for (const StepId parent : graph_[id].parents()) {
        marks_[parent].has_open_below = true;
        marks_[parent].has_pending_handler_below |= has_handler;
        marks_[parent].has_open_cleanup_below |= has_cleanup;
      }
    }
  }

  Result<std::string> check_request() {
    const store::PipelineRun& run = pipeline_.run();
    const ResumeRequest& request = choice_.request;
    if ((!from_ && !request.from_step().empty()) || (!marked_ && !request.marked_step().empty()))
      return "that job is not one of its steps";
    if (choice_.has_started) return "";
    if (run.superseded_by() != 0)
      return "pipeline run " + std::to_string(run.superseded_by()) +
             " has taken over its scheduled time";
    if (run.is_behind()) return "its steps are still being updated; try again";
    if (is_running(run) && run.stop() != store::PipelineRun::NOT_STOPPED)
      return "it was canceled, and has not finished yet";
    if (marked_ && !is_unsuccessful(pipeline_.phase(*marked_)))
      return pipeline_.phase(*marked_) <= StepPhase::Started
                 ? "that step has not finished"
                 : "that step has succeeded, or was not needed";
    if (marked_ && marks_[*marked_].has_pending_handler_below)
      return "a step that follows a failure below that one has not started yet";
    const bool names_step = from_ || marked_ || choice_.named;
    if (!names_step && has_succeeded(run)) return "";
    DK_ASSIGN(auto taken, why_time_is_taken(reader_, pipeline_));
    if (taken.empty() && !names_step) return check_root_backfill();
    if (!from_ || !taken.empty()) return taken;
    if (pipeline_.phase(*from_) <= StepPhase::Started || marks_[*from_].has_open_below)
      return "that step, or one below it, has not finished";
    DK_ASSIGN(const bool may_run, is_allowed_by_parents(*from_));
    return may_run ? "" : "the parents of that step have not ended as it requires";
  }

  Result<std::string> check_root_backfill() {
    DK_ASSIGN(const RootBackfill backfill, find_root_backfill(pipeline_));
    if (backfill == RootBackfill::None) return "";
    if (backfill == RootBackfill::Started || version_ < kLostBackfillVersion)
      return "a backfill has run its first job for this time, without the other steps. To run "
             "those, use `dkron owed finish`, or if the time is not owed, mark the first job as "
             "done with `dkron pipeline mark`";
    if (choice_.request.include_may_have_run()) return "";
    plan_.needs_consent = true;
    return "a backfill of its first job for this time was lost, and may have run. If it has done "
           "its work, mark that job as done with `dkron pipeline mark`. To run it again, use "
           "`dkron pipeline resume` with --include-may-have-run";
  }

  Result<std::string> check_start() const {
    DK_ASSIGN(const auto root, find_job_rows(reader_, pipeline_.run().root().uid()));
    if (is_running(pipeline_.run()) || !root || !is_at_active_limit(root->definition, root->state))
      return "";
    return "its first job is at its max_active_runs; try again when a pipeline run has finished";
  }

  Result<bool> is_allowed_by_parents(StepId id) const {
    if (graph_[id].job() == pipeline_.run().from_step() && !marks_[id].is_affected) return true;
    if (pipeline_.has_parts(id)) {
      DK_ASSIGN(const auto kept, read_kept_parts(id));
      DK_ASSIGN(const auto due, list_due_parts(pipeline_, id, kept));
      if (!due.empty() || !kept.parts().empty()) return !due.empty();
    }
    DK_ASSIGN(const auto verdict, judge_start(pipeline_, id));
    DK_ASSIGN(const std::uint32_t triggers,
              pipeline_.has_parts(id) ? 0 : pipeline_.count_triggers(id));
    return verdict.phase == StepPhase::Triggered || triggers > 0;
  }

  // The step's row without the parts that its start would repeat.
  Result<store::PipelineStep> read_kept_parts(StepId id) const {
    const PartId named = id == choice_.named ? choice_.part : 0;
    if (id == from_ && named == 0) return store::PipelineStep();
    DK_ASSIGN(const auto step, pipeline_.step(id));
    return without_undone_parts(step, named);
  }

  // For a step that has succeeded or is open. A repaired parent gives it a further part.
  Result<void> follow_with_parts(StepId id) {
    DK_ASSIGN(const auto step, pipeline_.step(id));
    DK_ASSIGN(const auto due, list_due_parts(pipeline_, id, step));
    if (due.empty() || is_open(pipeline_.phase(id))) {
      if (marks_[id].follows_start) plan_.following.push_back(graph_[id].job());
      return {};
    }
    DK_TRY(start(id));
    if (pipeline_.phase(id) == StepPhase::Requested) return {};
    DK_ASSIGN(const StepObstacle obstacle, choice_.find_obstacle(id));
    return skip_due_parts(id, obstacle.reason, &pipeline_);
  }

  Result<void> visit(StepId id) {
    const StepPhase phase = pipeline_.phase(id);
    const Marks& marks = marks_[id];
    if (id == marked_) return mark(id);
    if (id == from_) return start(id);
    if (id == choice_.named && choice_.part != 0) return start_if_allowed(id);
    if (marks.is_affected && pipeline_.has_parts(id)) pipeline_.set(id, StepFlag::Done, false);
    if (is_untriggered(phase) || ((from_ || marked_) && !marks.is_affected)) return {};
    if (choice_.request.only_waiting_steps() && !marks.is_affected) {
      DK_ASSIGN(const auto step, pipeline_.step(id));
      if (!awaits_turn(step)) return {};
    }
    if (phase == StepPhase::Blocked && choice_.request.doubts_blocked_steps())
      DK_TRY(doubt_blocked_step(id));
    if (marks.follows_start && (is_repeated(id) || graph_.is_finally(id)) && !is_open(phase))
      return follow(id);
    if (phase == StepPhase::Replaced) {
      DK_ASSIGN(auto step, pipeline_.step(id));
      if (step.outcome() == store::RunSummary::SUCCESS) return accept_replaced(id, std::move(step));
    }
    if (is_unsuccessful(phase)) {
      DK_ASSIGN(const bool may_run, is_allowed_by_parents(id));
      if (may_run) return start(id);
    }
    if (!marks.is_affected) return {};
    if (is_unsuccessful(phase)) {
      DK_ASSIGN(marks_[id].is_needless, is_needless(id));
      return marks.is_needless ? wait_again(id, &pipeline_) : follow(id);
    }
    if (phase != StepPhase::NotNeeded) {
      if (pipeline_.has_parts(id)) return follow_with_parts(id);
      if (graph_[id].needs_any() && graph_.is_repeating(id) && graph_.follows(id, true))
        plan_.passed_over.push_back(graph_[id].job());
      return ignore_affected_parents(id);
    }
    DK_ASSIGN(const bool is_needed, is_allowed_by_parents(id));
    return is_needed ? start_or_keep_undone(id) : follow(id);
  }

  Result<void> start_if_allowed(StepId id) {
    DK_ASSIGN(const bool may_run, is_allowed_by_parents(id));
    return may_run ? start(id) : Result<void>();
  }

  // For a step that was not needed until now. If it cannot start, the run must not succeed.
  Result<void> start_or_keep_undone(StepId id) {
    DK_TRY(start(id));
    if (pipeline_.phase(id) != StepPhase::NotNeeded || version_ < kUndoneChildrenVersion) return {};
    DK_ASSIGN(const StepObstacle obstacle, choice_.find_obstacle(id));
    plan_.skipped[id] = obstacle.reason;
    return pipeline_.skip(id, obstacle.reason);
  }

  // A step that is in doubt only because its parent was, such as a rollback, is cleared with it.
  Result<bool> is_needless(StepId id) const {
    if (!marked_ || graph_.is_finally(id)) return false;
    DK_ASSIGN(const auto step, pipeline_.step(id));
    DK_ASSIGN(const bool is_uncertain, pipeline_.is_uncertain(id));
    const bool is_blocked = pipeline_.phase(id) == StepPhase::Blocked;
    if (version_ < kUnreportedStepsVersion ||
        !(is_blocked || (is_uncertain && is_unreported(step))))
      return false;
    const auto& parents = graph_[id].parents();
    const auto needless = std::ranges::count_if(
        parents, [this](StepId parent) { return marks_[parent].is_needless; });
    if (graph_[id].needs_any() ? needless == parents.size() : needless > 0) return true;
    DK_ASSIGN(const auto verdict, pipeline_.judge(id));
    return !is_blocked && verdict.phase == StepPhase::NotNeeded;
  }

  // It succeeded although a newer run had replaced it, so only its children are left.
  Result<void> accept_replaced(StepId id, store::PipelineStep step) {
    if (choice_.named) return {};
    step.clear_is_replaced();
    for (store::PipelineStep& part : *step.mutable_parts()) {
      if (part.outcome() == store::RunSummary::SUCCESS) part.clear_is_replaced();
    }
    if (pipeline_.has_parts(id)) derive_from_parts(&step);
    marks_[id].is_affected = true;
    return pipeline_.put(id, std::move(step));
  }

  // See Pipeline::is_uncertain().
  Result<void> doubt_blocked_step(StepId id) {
    DK_ASSIGN(auto step, pipeline_.step(id));
    DK_ASSIGN(const auto cause, pipeline_.step(graph_.find(step.blocked_by()).value_or(id)));
    *step.mutable_finished_at() = cause.finished_at();
    return pipeline_.put(id, std::move(step));
  }

  // A lost run that was reopened, or one that was recalled before this pipeline run was known.
  Result<bool> has_uncounted_run(const store::PipelineStep& step) const {
    DK_ASSIGN(const auto reopened, reader_.get(store::keys::group(step.uid(), step.group())));
    if (reopened || !may_have_run(step)) return reopened.has_value();
    DK_ASSIGN(const auto runs,
              list_messages<store::OpenGroup>(reader_, store::keys::groups_of(step.uid())));
    const store::Root& root = pipeline_.run().root();
    return std::ranges::any_of(runs, [&root](const store::OpenGroup& run) {
      return run.lacks_root() && run.root().uid() == root.uid() &&
             run.root().group() == root.group();
    });
  }

  // Returns true, and notes why, if an earlier run of the step may be done or in progress.
  Result<bool> stop_if_uncertain(StepId id) {
    const StepPhase phase = pipeline_.phase(id);
    if (!is_unsuccessful(phase) || (phase == StepPhase::Blocked && marks_[id].follows_start) ||
        (id == choice_.named && choice_.has_started))
      return false;
    DK_ASSIGN(const auto step, pipeline_.step(id));
    DK_ASSIGN(const bool is_unknown, pipeline_.is_uncertain(id));
    if (!is_unknown) return false;
    DK_ASSIGN(const bool is_running, has_uncounted_run(step));
    if (is_running) {
      plan_.stopped[step.job()] = "its lost run is still in progress";
      return true;
    }
    // A cleanup step runs again in any case, provided that it is not running.
    const bool is_due = graph_.is_finally(id) && marks_[id].follows_start && step.group() == 0;
    if (has_consent(id) || is_due) return false;
    plan_.stopped[step.job()] = "it may have run, or may still be running";
    plan_.uncertain.push_back(step.job());
    return true;
  }

  // Such a child would start beside the new run, without the values of the failed one.
  bool has_pending_failure_handler(StepId id) const {
    return pipeline_.phase(id) == StepPhase::Failed &&
           std::ranges::any_of(graph_.children(id), [this](StepId child) {
             return pipeline_.phase(child) == StepPhase::Triggered && graph_.follows(child, false);
           });
  }

  Result<void> start(StepId id) {
    DK_ASSIGN(StepObstacle of_job, choice_.find_obstacle(id));
    std::string obstacle = std::move(of_job.cause);
    if (id == kRootStep && pipeline_.run().lacks_inputs() && id != choice_.named)
      obstacle = "its inputs were lost in an outage";
    if ((has_pending_failure_handler(id) || marks_[id].has_pending_handler_below) &&
        !choice_.has_started)
      obstacle = "a step that follows its failure has not started yet";
    if (marks_[id].has_open_cleanup_below && !choice_.has_started)
      obstacle = "a `finally` step below it, or one that follows such a step, has not finished";
    if (!obstacle.empty()) {
      plan_.stopped[graph_[id].job()] = obstacle;
      return {};
    }
    DK_ASSIGN(const bool is_stopped, stop_if_uncertain(id));
    if (is_stopped) return {};
    if (id != from_ && id != choice_.named && !is_repeated(id)) {
      DK_ASSIGN(const bool is_merged, had_different_values(pipeline_, id));
      if (is_merged) plan_.merged.push_back(graph_[id].job());
    }
    DK_TRY(request(id));
    marks_[id].is_affected = marks_[id].follows_start = true;
    plan_.jobs.push_back(graph_[id].job());
    return {};
  }

  Result<void> request(StepId id) {
    if (pipeline_.has_parts(id)) {
      DK_ASSIGN(auto kept, read_kept_parts(id));
      if (kept.open_runs() > 0) return pipeline_.put(id, std::move(kept));
      if (!kept.parts().empty()) return pipeline_.request(id, std::move(kept));
    } else if (version_ >= kSafeDefaultsVersion && !graph_.is_repeating(id) && id != from_ &&
               id != choice_.named && !marks_[id].follows_start) {
      DK_ASSIGN(auto kept, read_done_nodes(pipeline_, id));
      if (!kept.done_nodes().empty()) return pipeline_.request(id, std::move(kept));
    }
    pipeline_.reset(id, StepPhase::Requested);
    return {};
  }

  Result<void> follow(StepId id) {
    DK_ASSIGN(const bool is_stopped, stop_if_uncertain(id));
    // Its late result would count, although it rests on what is now being repeated.
    if (is_stopped && is_repeated(id)) {
      plan_.needs_consent = true;
      plan_.refusal =
          "a step below that one may still be running. Wait for its result, or add "
          "--include-may-have-run";
    }
    if (is_stopped) return {};
    // A failed cleanup step starts again after a mark, so those below it run again too.
    if (graph_.is_finally(id) && is_unsuccessful(pipeline_.phase(id)) &&
        version_ >= kRepeatedCleanupVersion)
      marks_[id].follows_start = restarts_cleanup_ = true;
    plan_.following.push_back(graph_[id].job());
    return wait_again(id, &pipeline_);
  }

  // A later success of the root replaces its values, which its failure branch must not get.
  Result<void> update_root_values(store::PipelineStep* root) {
    const model::Values before(root->values().begin(), root->values().end());
    DK_TRY(call_hooks(&Hooks::root_marking, reader_, pipeline_.run(), root));
    const bool has_unstarted_step =
        std::ranges::any_of(std::views::iota(kRootStep, graph_.size()),
                            [this](StepId id) { return pipeline_.phase(id) < StepPhase::Started; });
    if (has_unstarted_step && before != model::Values(root->values().begin(), root->values().end()))
      plan_.refusal = "a step that has not started yet needs the values of the failed run";
    return {};
  }

  Result<void> mark(StepId id) {
    DK_ASSIGN(auto step, pipeline_.step(id));
    DK_ASSIGN(const bool is_running, has_uncounted_run(step));
    if (is_running) plan_.refusal = "the lost run of that step is still in progress";
    if (id == kRootStep) DK_TRY(update_root_values(&step));
    DK_TRY(count_as_success(pipeline_, id, choice_.request, &step));
    marks_[id].is_affected = true;
    return pipeline_.put(id, std::move(step));
  }

  // A step that has run, and still expects other parents, does not run again for the resumed ones.
  Result<void> ignore_affected_parents(StepId id) {
    if (!graph_.is_repeating(id) || pipeline_.has(id, StepFlag::Done)) return {};
    DK_ASSIGN(auto step, pipeline_.step(id));
    for (const StepId parent : graph_[id].parents()) {
      if (marks_[parent].is_affected && !std::ranges::contains(step.ignored_parents(), parent))
        step.add_ignored_parents(parent);
    }
    DK_TRY(pipeline_.put(id, step));
    DK_ASSIGN(const std::uint32_t triggers, pipeline_.count_triggers(id));
    step.set_triggers(triggers);
    return pipeline_.put(id, std::move(step));
  }

  const store::Reader& reader_;
  const ClusterVersion version_;
  const ResumeChoice& choice_;
  Pipeline& pipeline_;
  const PipelineGraph& graph_;
  const std::optional<StepId> from_;
  const std::optional<StepId> marked_;
  std::vector<Marks> marks_;
  ResumePlan plan_;
  bool restarts_cleanup_ = false;  // It may be all that a mark starts.
};

// A mark would count as the cleanup of work that is still to come.
bool is_cleanup_of_open_steps(const Pipeline& pipeline, const std::string& job) {
  const PipelineGraph& graph = pipeline.graph();
  const auto cleanup = graph.find(job);
  if (!cleanup || !graph.is_finally(*cleanup) || !is_unsuccessful(pipeline.phase(*cleanup)))
    return false;
  std::vector<bool> has_open_above(*cleanup + 1);
  for (StepId id = 0; id <= *cleanup; ++id) {
    has_open_above[id] = std::ranges::any_of(graph[id].parents(), [&](StepId parent) {
      return has_open_above[parent] || pipeline.phase(parent) <= StepPhase::Started;
    });
  }
  return has_open_above[*cleanup];
}

ResumeChoice choose_only(StepId id, PartId part) {
  const auto find_obstacle = [id](StepId other) -> Result<StepObstacle> {
    return StepObstacle{other == id ? "" : "it was not requested"};
  };
  return {.find_obstacle = find_obstacle, .named = id, .part = part};
}

}  // namespace

Result<StepObstacle> find_job_obstacle(const store::Reader& reader, const PipelineGraph& graph,
                                       StepId id, Instant now) {
  using store::LedgerRow;
  DK_ASSIGN(const auto job, find_job_rows(reader, graph[id].job()));
  if (!job || !graph.is_job_of(id, job->definition))
    return StepObstacle{"it was deleted", LedgerRow::DELETED};
  // A resumed step waits for its rivals.
  const StartRequest request{.kind = RunKind::Resumed,
                             .time = now,
                             .now = now,
                             .ignores_rivals = true,
                             .is_catching_up = true};
  DK_ASSIGN(const auto facts, read_start_facts(reader, job->definition, job->state, request));
  const Verdict verdict = may_start(facts, request);
  const bool is_of_job = verdict.reason == LedgerRow::DISABLED ||
                         verdict.reason == LedgerRow::HELD ||
                         has_trait(verdict.reason, kOutsidePeriod);
  return StepObstacle{std::string(verdict.cause), is_of_job ? verdict.reason : LedgerRow::BLOCKED};
}

Result<ResumePlan> plan_resume(const store::Reader& reader, const store::PipelineRun& run,
                               Instant now, const ResumeRequest& request) {
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  DK_ASSIGN(auto pipeline, Pipeline::read(reader, run));
  if (cluster_version_of(cluster) >= kPipelineGraphVersion) {
    if (is_cleanup_of_open_steps(pipeline, request.marked_step()))
      return ResumePlan{.refusal = "it is a `finally` step, and a step above it has not finished"};
    const auto find_obstacle = [&](StepId id) {
      return find_job_obstacle(reader, pipeline.graph(), id, now);
    };
    return reopen_steps(reader, {request, find_obstacle}, &pipeline);
  }
  DK_ASSIGN(auto plan, version9::select_steps(reader, run, now));
  for (const std::string& job : plan.jobs) {
    const auto id = pipeline.graph().find(job);
    if (!id || request.include_may_have_run()) continue;
    DK_ASSIGN(const auto step, pipeline.step(*id));
    if (may_have_run(step)) plan.uncertain.push_back(job);
  }
  return plan;
}

Result<bool> may_have_been_finished(const store::Reader& reader, const store::PipelineRun& run) {
  if (is_running(run) || !run.has_finished_at() || has_succeeded(run)) return false;
  DK_ASSIGN(const Instant lost_until, find_lost_history_end(reader));
  if (model::get_time(run.finished_at()) > lost_until) return false;
  DK_ASSIGN(const auto reported_from, find_reports_start(reader, run.root().uid()));
  return !reported_from || Instant::from_unix_nanos(run.root().group()) <= *reported_from;
}

Result<ResumePlan> reopen_steps(const store::Reader& reader, const ResumeChoice& choice,
                                Pipeline* pipeline) {
  DK_ASSERT(choice.find_obstacle && (choice.named || !choice.has_started));
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  return StepReopener(reader, cluster_version_of(cluster), choice, pipeline).run();
}

Result<ResumePlan> reopen_one_step(StepId id, PartId part, bool has_started, Pipeline* pipeline) {
  ResumeChoice choice = choose_only(id, part);
  choice.has_started = has_started;
  return reopen_steps(pipeline->reader(), choice, pipeline);
}

Result<ResumePlan> reopen_from_step(StepId id, PartId part, std::vector<bool> repeated,
                                    Pipeline* pipeline) {
  DK_ASSERT(repeated.size() == pipeline->graph().size() && repeated[id]);
  ResumeChoice choice = choose_only(id, part);
  choice.request.set_from_step(pipeline->graph()[id].job());
  choice.repeated = std::move(repeated);
  return reopen_steps(pipeline->reader(), choice, pipeline);
}

}  // namespace dkron::state
