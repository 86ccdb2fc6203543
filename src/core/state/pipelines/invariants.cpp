// The invariants of pipeline runs.
#include <map>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/backfill/rules.h"
#include "core/state/invariants.h"
#include "core/state/pipelines/rules.h"

namespace dkron::state {
namespace {

Result<void> check_progress(InvariantCheck& check, const store::PipelineRun& run) {
  DK_ASSIGN(const auto pipeline, Pipeline::read(check.reader, run));
  check.expect(pipeline.run().graph_id() != 0 && pipeline.graph().size() == run.progress().size(),
               "a pipeline run does not have its graph");
  DK_ASSIGN(const auto indexed, check.reader.get(active_run_key(run.root())));
  check.expect(indexed.has_value() == run.is_active() && run.is_active() == is_running(run),
               "the index of unfinished pipeline runs is wrong");
  for (StepId id = 0; id < pipeline.graph().size(); ++id) {
    const StepPhase phase = pipeline.phase(id);
    DK_ASSIGN(const auto step, pipeline.step(id));
    check.expect(phase == StepPhase::LeftOut ||
                     phase_of(step) == (is_untriggered(phase) ? StepPhase::Waiting : phase),
                 "a pipeline run and one of its steps disagree");
    check.expect(is_running(run) || pipeline.has(id, StepFlag::Settled),
                 "a step of a finished pipeline run has no outcome");
  }
  return {};
}

}  // namespace

// No step waits for a run that will never end.
Result<void> check_pipelines(InvariantCheck& check) {
  if (check.checked_index != 0) return {};
  std::map<std::string, std::uint32_t> pending;  // By the key of the step or the run.
  DK_TRY(scan_prefix<store::OpenGroup>(check.reader, "g/", [&](auto, const auto& run) {
    if (!run.has_step()) return true;
    const auto name = check.reader.get(store::keys::name_of(run.uid())).value_or(std::nullopt);
    ++pending[step_key(root_of(run), name.value_or(""))];
    return true;
  }));
  DK_TRY(scan_prefix<store::FollowUp>(check.reader, "f/", [&](auto, const auto& trigger) {
    if (trigger.children().empty()) ++pending[pipeline_key(trigger.root())];
    for (const std::string& name : trigger.children())
      ++pending[step_key(trigger.has_root() ? trigger.root() : trigger.queued_root(), name)];
    return true;
  }));
  DK_TRY(scan_prefix<store::JobState>(check.reader, "s/", [&](auto, const auto& job) {
    if (job.has_queued_root()) ++pending[step_key(job.queued_root(), job.name())];
    return true;
  }));
  return check.for_each<store::PipelineRun>("y/p/", [&](auto, const auto& run) -> Result<void> {
    DK_ASSIGN(const auto steps, list_steps(check.reader, run.root()));
    std::uint64_t open = 0;
    for (const store::PipelineStep& step : steps) {
      open += step.open_runs();
      check.expect(
          step.open_runs() == 0 || step.open_runs() <= pending[step_key(run.root(), step.job())],
          "a step of a pipeline run waits for a run that does not exist");
    }
    check.expect_count(open, run.open_runs(), "unfinished runs in a pipeline run");
    check.expect(!run.is_behind() || pending.contains(pipeline_key(run.root())),
                 "a pipeline run is behind, and nothing will advance it");
    return run.graph_id() == 0 ? Result<void>() : check_progress(check, run);
  });
}

Result<void> check_pipelines_of_job(InvariantCheck& check, const FoundJob& job) {
  if (job.state.has_pipelines())
    DK_TRY(check.expect_rows(active_runs_of(job.state.uid()), job.state.pipelines().active(),
                             "unfinished pipeline runs"));
  DK_ASSIGN(const auto backfill, find_backfill(check.reader, job.state.uid()));
  if (!backfill || !backfill->request().include_dependents()) return {};
  std::uint64_t unfinished = 0;
  DK_TRY(scan_prefix<store::PipelineRun>(check.reader, pipelines_of(job.state.uid()),
                                         [&unfinished](auto, const auto& run) {
                                           if (run.backfill_id() != 0) ++unfinished;
                                           return true;
                                         }));
  return check_backfill(check, *backfill, unfinished);
}

}  // namespace dkron::state
