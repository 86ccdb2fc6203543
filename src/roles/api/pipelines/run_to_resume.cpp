#include "roles/api/pipelines/run_to_resume.h"

#include <vector>

#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "roles/api/history/pipeline_view.h"

namespace dkron::api {
namespace {

// Planning a resume can read every step of a run.
constexpr int kPlannedResumesLimit = 20;

Result<store::PipelineRun> find_latest_whole_run(const store::Reader& reader,
                                                 const std::vector<store::PipelineRun>& runs) {
  DK_ASSERT(!runs.empty());
  for (const store::PipelineRun& run : runs) {
    DK_ASSIGN(const auto root, state::read_message<store::JobDefinition>(
                                   reader, store::keys::definition(run.job())));
    if (!model::parents_of(root).empty() && run.inherited().empty()) continue;
    DK_ASSIGN(const auto pipeline, state::Pipeline::read(reader, run));
    const bool has_values = pipeline.count(state::StepFlag::HasValues) > 0 || run.has_inputs();
    // Repeating a resume must not move on to a manual attempt at the same repair.
    const bool was_unfinished =
        !state::has_succeeded(pipeline.run()) ||
        model::get_time(run.finished_at()) > Instant::from_unix_nanos(runs.front().root().group());
    if (has_values || was_unfinished) return run;
    break;
  }
  return runs.front();
}

}  // namespace

Result<ChosenRun> choose_run_to_resume(const store::Reader& reader, const std::string& job,
                                       const state::ResumeRequest& request, Instant now) {
  DK_ASSIGN(const auto runs, list_pipeline_runs(reader, job));
  if (runs.empty())
    return require_pipeline_run(reader, job, "latest").map([](const auto& run) {
      return ChosenRun{run};
    });
  DK_ASSIGN(const auto latest, find_latest_whole_run(reader, runs));
  const auto label = [](const store::PipelineRun& run) {
    return "the later pipeline run " + std::to_string(run.root().group());
  };
  ChosenRun chosen{latest};
  if (latest.root().group() != runs.front().root().group())
    chosen.warning =
        label(runs.front()) +
        " began at a step and has no values from above, so it is used only if you give its ID";
  // Naming a step, or accepting a repetition, is a decision about one particular run.
  if (!request.from_step().empty() || !request.marked_step().empty() ||
      request.include_may_have_run() || latest.graph_id() == 0 || !state::has_succeeded(latest))
    return chosen;
  int planned = 0;
  for (const store::PipelineRun& run : runs) {
    if (!run.is_owed() || state::is_running(run)) continue;
    DK_ASSIGN(const auto step,
              state::read_message<store::PipelineStep>(reader, state::step_key(run.root(), job)));
    if (run.job() != job && !state::is_unsuccessful(step)) continue;
    DK_ASSIGN(const auto plan, state::plan_resume(reader, run, now, request));
    if (!plan.jobs.empty())
      return ChosenRun{run, label(latest) + " has succeeded, so this one, which is owed, is used"};
    if (++planned == kPlannedResumesLimit) break;
  }
  return chosen;
}

}  // namespace dkron::api
