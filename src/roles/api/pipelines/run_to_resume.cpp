#include "roles/api/pipelines/run_to_resume.h"

#include <vector>

#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "roles/api/history/pipeline_view.h"

namespace dkron::api {
namespace {

Result<store::PipelineRun> find_latest_whole_run(const store::Reader& reader,
                                                 const std::string& job,
                                                 const std::vector<store::PipelineRun>& runs) {
  DK_ASSERT(!runs.empty());
  for (const store::PipelineRun& run : runs) {
    DK_ASSIGN(const auto root, state::read_message<store::JobDefinition>(
                                   reader, store::keys::definition(run.job())));
    if (!model::parents_of(root).empty() && run.inherited().empty()) continue;
    DK_ASSIGN(const auto pipeline, state::Pipeline::read(reader, run));
    // The replay of one branch has nothing to resume for a join below it.
    const auto id = pipeline.graph().find(job);
    if (id && !pipeline.graph().is_reachable(*id) && state::has_succeeded(pipeline.run())) continue;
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

Result<ChosenRun> choose_run_to_resume(const store::Reader& reader, const std::string& job) {
  DK_ASSIGN(const auto runs, list_pipeline_runs(reader, job));
  ChosenRun chosen;
  DK_ASSIGN(chosen.run, runs.empty() ? require_pipeline_run(reader, job, "latest")
                                     : find_latest_whole_run(reader, job, runs));
  if (!runs.empty() && chosen.run.root().group() != runs.front().root().group()) {
    chosen.warning =
        "the later pipeline run " + std::to_string(runs.front().root().group()) +
        " began at a step and has no values from above or from other branches, so it is used only "
        "if you give its ID";
  }
  return chosen;
}

}  // namespace dkron::api
