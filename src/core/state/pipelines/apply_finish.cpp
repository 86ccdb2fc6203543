// What the beginning and the end of a pipeline run mean for its root: the count of active runs,
// attention, and its backfill.
#include <algorithm>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/backfill/rules.h"
#include "core/state/pipelines/resume_plan.h"
#include "core/state/pipelines/rules.h"
#include "core/state/reasons.h"
#include "core/state/runs/gaps.h"
#include "core/state/runs/rules.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

using store::PipelineRun;

void count_active(Txn& txn, bool is_active, PipelineRun* run, store::JobState::Pipelines* counts) {
  if (run->is_active() == is_active) return;
  run->set_is_active(is_active);
  const auto changed = [is_active](std::uint32_t count) {
    return is_active ? count + 1 : std::max(count, 1U) - 1;
  };
  counts->set_active(changed(counts->active()));
  if (run->is_backfill() || run->finishes_owed())
    counts->set_active_backfills(changed(counts->active_backfills()));
  if (counts->active() == 0) counts->clear_catch_up_credit();
  if (!is_active) return txn.batch().erase(active_run_key(run->root()));
  txn.batch().put(active_run_key(run->root()), std::string(1, static_cast<char>(kind_of(*run))));
}

bool awaits_attention(const PipelineRun& run) {
  return !run.failed_step().empty() && run.superseded_by() == 0 && !run.is_dismissed();
}

void show_failed_run(const PipelineRun& run, store::JobState::Pipelines* counts) {
  counts->set_failed_run(run.root().group());
  counts->set_failed_step(run.failed_step());
}

// A failed run needs attention until it, or a later regular run, succeeds.
Result<void> update_attention(Txn& txn, const PipelineRun& run,
                              store::JobState::Pipelines* counts) {
  const std::int64_t shown = counts->failed_run();
  if (run.root().group() < shown) return {};
  if (awaits_attention(run)) {
    show_failed_run(run, counts);
    return {};
  }
  if (shown == 0 || (shown != run.root().group() && !has_succeeded(run))) return {};
  return find_failed_run(txn.batch(), run.root().uid(), counts);
}

// The time counts as run once its root has. What is left of it then belongs to a resume.
Result<void> report_to_backfill(Txn& txn, Pipeline* pipeline) {
  PipelineRun& run = pipeline->run();
  if (!run.is_backfill()) return {};
  const std::string key =
      store::keys::backfilled(run.root().uid(), model::get_time(run.scheduled_at()));
  DK_ASSIGN(auto row, txn.find<store::BackfilledRun>(key));
  if (row && run.superseded_by() == 0 && pipeline->phase(kRootStep) == StepPhase::Succeeded) {
    row->set_result(has_succeeded(run) ? "success" : "failed");
    txn.put(key, *row);
  }
  if (run.backfill_id() == 0) return {};
  run.clear_backfill_id();
  return count_backfilled_time(txn, run.root().uid(), has_succeeded(run), run.finished_at());
}

// The backfill has done what it was asked for, but the steps that it left out have never run for
// this time. A resume runs them, so a catch-up must not.
Result<void> record_left_out_steps(Txn& txn, Pipeline* pipeline, Instant now) {
  PipelineRun& run = pipeline->run();
  const bool has_root_succeeded = pipeline->phase(kRootStep) == StepPhase::Succeeded;
  for (StepId id = 0; id < pipeline->graph().size(); ++id) {
    if (pipeline->phase(id) != StepPhase::LeftOut) continue;
    if (id == kRootStep) {
      store::PipelineStep root = skipped_step(run.job(), run.unstarted_root());
      root.set_uid(run.root().uid());
      // Without a reason, it has failed outside of a pipeline run.
      const bool has_failed = root.reason() == store::LedgerRow::NONE;
      if (has_failed) root.set_outcome(store::RunSummary::FAILED);
      root.set_never_started(!has_failed && !may_have_run(root));
      DK_TRY(pipeline->put(id, std::move(root)));
      continue;
    }
    DK_ASSIGN(auto verdict, pipeline->judge(id));
    if (verdict.phase != StepPhase::NotNeeded && !has_root_succeeded)
      verdict = {StepPhase::Blocked, kRootStep};
    const bool is_doubtful = has_root_succeeded && may_have_run(run.unstarted_root());
    DK_TRY(end_left_out_step(txn, id, verdict, is_doubtful, now, pipeline));
  }
  run.clear_unstarted_root();
  return claim_time(txn, run, true);
}

}  // namespace

Result<void> end_left_out_step(Txn& txn, StepId id, const Pipeline::Verdict& verdict,
                               bool is_doubtful, Instant now, Pipeline* pipeline) {
  DK_ASSERT(pipeline->phase(id) == StepPhase::LeftOut);
  if (verdict.phase > StepPhase::Triggered) {
    DK_TRY(pipeline->put(id, verdict));
    if (verdict.phase != StepPhase::Blocked || !is_doubtful) return {};
    return pipeline->doubt_block(id, now);
  }
  // Its parents have succeeded by now, but had not when its turn came.
  DK_ASSIGN(const auto obstacle, find_job_obstacle(txn.batch(), pipeline->graph(), id, now));
  DK_TRY(pipeline->skip(id, is_doubtful ? store::LedgerRow::RESTORED : obstacle.reason));
  return record_late_skip(txn, *pipeline, id, now);
}

Result<void> record_late_skip(Txn& txn, const Pipeline& pipeline, StepId id, Instant now) {
  DK_ASSIGN(const auto step, pipeline.step(id));
  if (step.reason() == store::LedgerRow::DELETED) return {};  // Another job may have its name.
  return record_unstarted_step(txn, pipeline.run(), step, now);
}

Result<void> find_failed_run(const store::Reader& reader, std::uint64_t uid,
                             store::JobState::Pipelines* counts) {
  show_failed_run({}, counts);
  return scan_prefix<PipelineRun>(
      reader, pipelines_of(uid), [counts](std::string_view, const PipelineRun& kept) {
        if (awaits_attention(kept)) show_failed_run(kept, counts);
        if (!kept.is_backfill() && kept.graph_id() != 0 && has_succeeded(kept))
          show_failed_run({}, counts);
        return true;
      });
}

Result<void> store_advanced(Txn& txn, Pipeline* pipeline, Instant now) {
  PipelineRun& run = pipeline->run();
  if (is_running(run) && run.is_active()) return pipeline->write(txn.batch());
  DK_ASSIGN(auto root, txn.find_job(run.root().uid()));
  if (!root) return {};
  auto& [definition, state] = *root;
  // Otherwise a late result has corrected a finished run.
  const bool has_just_finished = !is_running(run) && !run.has_finished_at();
  const bool had_failed = !run.failed_step().empty();
  const bool was_active = run.is_active();
  count_active(txn, is_running(run), &run, state.mutable_pipelines());
  run.clear_failed_step();
  if (is_running(run) || (has_just_finished && !was_active)) run.set_had_failed(had_failed);
  if (is_running(run)) {
    run.clear_finished_at();
  } else {
    if (has_just_finished) model::set_time(run.mutable_finished_at(), now);
    DK_TRY(report_to_backfill(txn, pipeline));
    if (run.has_unstarted_root()) DK_TRY(record_left_out_steps(txn, pipeline, now));
    if (const auto id = pipeline->first_failure()) {
      run.set_failed_step(pipeline->graph()[*id].job());
      if (run.has_scheduled_at())
        DK_TRY(note_gap(txn, model::get_time(run.scheduled_at()), now, &state));
    }
    DK_TRY(call_hooks(&Hooks::pipeline_finished, txn, state, &run, !has_just_finished));
  }
  DK_TRY(pipeline->write(txn.batch()));
  // A resume has already cleared the attention of its own run.
  const std::int64_t failed_run =
      has_just_finished && run.had_failed() ? run.root().group() : state.pipelines().failed_run();
  DK_TRY(update_attention(txn, run, state.mutable_pipelines()));
  if (failed_run != 0 && has_succeeded(run) && state.pipelines().failed_run() == 0)
    alert_pipeline_recovered(txn, definition, run, failed_run, now);
  if (has_just_finished) {
    DK_TRY(alert_pipeline_failed(txn, definition, *pipeline, now));
    state.set_pipeline_runs(state.pipeline_runs() + 1);
    DK_TRY(trim_pipelines(txn, state, pipeline->graph().size()));
    if (state.is_queued() && definition.max_active_runs() != 0)
      DK_TRY(give_turns(txn, definition, &state));
  }
  txn.put_state(definition, &state);
  using Event = PipelineChanged::Event;
  if (has_just_finished || (had_failed && has_succeeded(run)))
    txn.publish(PipelineChanged{run.job(), run.root().group(),
                                has_succeeded(run) ? Event::Succeeded : Event::Failed});
  return {};
}

}  // namespace dkron::state
