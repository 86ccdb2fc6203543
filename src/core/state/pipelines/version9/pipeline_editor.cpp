#include "core/state/pipelines/version9/pipeline_editor.h"

#include <algorithm>
#include <deque>

#include "core/state/backfill/rules.h"
#include "core/state/runs/rules.h"
#include "domain/model/rows.h"

namespace dkron::state::version9 {
namespace {

using store::RunSummary;

// Only a cycle in a restored state can reach it.
constexpr int kStepUpdatesLimit = 1'000'000;

store::PipelineStep new_step(const store::JobDefinition& job) {
  store::PipelineStep step;
  step.set_job(job.name());
  step.set_uid(job.uid());
  for (const std::string& parent : model::parents_of(job)) step.add_parents(parent);
  return step;
}

bool lacks_trigger(const store::PipelineStep& step) {
  return step.open_runs() == 0 &&
         (step.outcome() == RunSummary::WAITING || step.outcome() == RunSummary::BLOCKED ||
          step.outcome() == RunSummary::NOT_NEEDED);
}

}  // namespace

Result<std::optional<PipelineEditor>> PipelineEditor::open(Txn& txn, const store::Root& root,
                                                           Instant now) {
  DK_ASSIGN(auto run, find_pipeline(txn.batch(), root));
  if (!run) return std::nullopt;
  return PipelineEditor(txn, std::move(*run), now);
}

Result<store::PipelineStep> PipelineEditor::read(const std::string& job) const {
  DK_ASSIGN(auto step, txn_.read<store::PipelineStep>(step_key(run_.root(), job)));
  step.set_job(job);
  return step;
}

void PipelineEditor::put(const store::PipelineStep& step) {
  txn_.put(step_key(run_.root(), step.job()), step);
}

Result<void> PipelineEditor::add_run(const store::JobDefinition& job) {
  DK_ASSIGN(auto step, read(job.name()));
  if (lacks_trigger(step)) step = new_step(job);
  step.set_open_runs(step.open_runs() + 1);
  run_.set_open_runs(run_.open_runs() + 1);
  put(step);
  return {};
}

void PipelineEditor::end_run(store::PipelineStep step) {
  if (step.open_runs() > 0) {
    step.set_open_runs(step.open_runs() - 1);
    run_.set_open_runs(run_.open_runs() - 1);
  }
  model::set_time(step.mutable_finished_at(), now_);
  put(step);
}

Result<void> PipelineEditor::update_below(const std::string& job) {
  DK_ASSIGN(const auto top, txn_.find_job(job));
  if (!top) return {};
  std::deque<std::string> names(top->state.dependent_jobs().begin(),
                                top->state.dependent_jobs().end());
  for (int count = 0; !names.empty() && count < kStepUpdatesLimit; names.pop_front(), ++count) {
    DK_ASSIGN(auto child, txn_.find_job(names.front()));
    if (!child || names.front() == job) continue;
    DK_ASSIGN(const bool has_changed, update_step(&*child));
    const auto& below = child->state.dependent_jobs();
    if (has_changed) names.insert(names.end(), below.begin(), below.end());
  }
  return {};
}

Result<bool> PipelineEditor::update_step(FoundJob* job) {
  DK_ASSIGN(const auto before, read(job->definition.name()));
  if (!lacks_trigger(before)) return false;
  DK_ASSIGN(auto verdict, judge_step(txn_.batch(), run_, job->definition));
  // Its parents have ended without triggering it, so the job has been edited since.
  if (verdict.outcome == RunSummary::RUNNING) verdict.outcome = RunSummary::SKIPPED;
  if (verdict.outcome == before.outcome() && verdict.cause == before.blocked_by()) return false;
  store::PipelineStep step = new_step(job->definition);
  step.set_outcome(verdict.outcome);
  step.set_blocked_by(verdict.cause);
  if (verdict.outcome == RunSummary::WAITING) {
    txn_.batch().erase(step_key(run_.root(), step.job()));
  } else {
    put(step);
  }
  if (!run_.is_backfill())
    DK_TRY(show_on_job(verdict, before.outcome() == RunSummary::BLOCKED, job));
  return true;
}

Result<void> PipelineEditor::show_on_job(const StepVerdict& verdict, bool was_blocked,
                                         FoundJob* job) {
  auto& [definition, state] = *job;
  const std::int64_t id = run_.root().group();
  const bool is_blocked = verdict.outcome == RunSummary::BLOCKED;
  if (is_blocked ? definition.disabled() : state.blocked_by().empty()) return {};
  if (is_blocked && !was_blocked && !state.has_next()) {
    store::Time now;
    model::set_time(&now, now_);
    DK_TRY(
        add_skipped_child(txn_, now_, now, store::LedgerRow::BLOCKED, {verdict.cause, id}, &state));
  }
  // A run of only a part of the pipeline does not make up for an earlier one.
  if (id >= state.blocked_run() && (is_blocked || was_blocked)) {
    state.set_blocked_by(is_blocked ? verdict.cause : "");
    state.set_blocked_run(is_blocked ? id : 0);
  }
  txn_.put_state(definition, &state);
  return {};
}

Result<void> PipelineEditor::finish() {
  // A job that was added below a finished step has not been judged, and others may wait for it.
  DK_ASSIGN(auto steps, list_steps(txn_.batch(), run_.root()));
  for (const store::PipelineStep& step : steps) DK_TRY(update_below(step.job()));
  if (!run_.is_backfill()) return {};
  DK_ASSIGN(steps, list_steps(txn_.batch(), run_.root()));
  const bool has_succeeded =
      std::ranges::none_of(steps, [](const auto& step) { return is_unsuccessful(step); });
  // A backfill of missed times repeats a canceled one.
  const bool is_incomplete = std::ranges::any_of(steps, [](const store::PipelineStep& step) {
    return step.outcome() == RunSummary::SKIPPED || step.outcome() == RunSummary::CANCELED;
  });
  store::BackfilledRun result;
  result.set_group(run_.root().group());
  result.set_result(has_succeeded ? "success" : is_incomplete ? "cancelled" : "failed");
  txn_.put(store::keys::backfilled(run_.root().uid(), model::get_time(run_.scheduled_at())),
           result);
  if (run_.backfill_id() == 0) return {};
  run_.clear_backfill_id();
  store::Time now;
  model::set_time(&now, now_);
  return count_backfilled_time(txn_, run_.root().uid(), has_succeeded, now);
}

Result<void> PipelineEditor::save() {
  if (run_.open_runs() == 0) DK_TRY(finish());
  txn_.put(pipeline_key(run_.root()), run_);
  return {};
}

}  // namespace dkron::state::version9
