#include "core/state/pipelines/replay_runs.h"

#include <algorithm>
#include <utility>

#include "core/state/definitions/job_rows.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

Result<bool> links_replay_runs(const store::Reader& reader) {
  constexpr ClusterVersion kLinkedReplaysVersion = 11;
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  return cluster_version_of(cluster) >= kLinkedReplaysVersion;
}

Result<std::vector<store::PipelineRun>> find_runs_around(const Pipeline& pipeline) {
  const store::Reader& reader = pipeline.reader();
  const Instant time = model::get_time(pipeline.run().scheduled_at());
  DK_ASSIGN(const auto root, read_message<store::JobDefinition>(
                                 reader, store::keys::definition(pipeline.run().job())));
  DK_ASSIGN(auto runs, find_runs_above(reader, root, time));
  const PipelineGraph& graph = pipeline.graph();
  for (StepId id = kRootStep + 1; id < graph.size(); ++id) {
    if (graph.children(id).empty()) continue;
    DK_ASSIGN(auto below, find_pipeline_at(reader, graph[id].uid(), time));
    if (below) runs.push_back(std::move(*below));
  }
  return runs;
}

}  // namespace

Result<std::vector<store::PipelineRun>> find_runs_above(const store::Reader& reader,
                                                        const store::JobDefinition& job,
                                                        Instant time) {
  std::vector<store::PipelineRun> runs;
  DK_ASSIGN(const bool is_linked, links_replay_runs(reader));
  if (!is_linked) return runs;
  DK_ASSIGN(const auto above, with_ancestors(reader, model::parents_of(job)));
  std::size_t scheduled_roots = 0;
  for (const std::string& name : above) {
    DK_ASSIGN(const auto root, find_job_rows(reader, name));
    DK_ASSIGN(auto run, find_pipeline_at(reader, root ? root->state.uid() : 0, time));
    if (!root || !run) continue;
    if (model::parents_of(root->definition).empty()) ++scheduled_roots;
    runs.push_back(std::move(*run));
  }
  if (scheduled_roots > 1) runs.clear();
  return runs;
}

Result<bool> is_pending_in_other_run(const Pipeline& pipeline,
                                     const std::vector<std::string>& jobs) {
  DK_ASSIGN(const bool is_linked, links_replay_runs(pipeline.reader()));
  if (!is_linked || jobs.empty() || !pipeline.run().has_scheduled_at()) return false;
  DK_ASSIGN(const auto runs, find_runs_around(pipeline));
  for (const store::PipelineRun& run : runs) {
    if (!is_running(run)) continue;
    DK_ASSIGN(const auto other, Pipeline::read(pipeline.reader(), run));
    if (std::ranges::any_of(jobs, [&other](const std::string& job) {
          const auto id = other.graph().find(job);
          return id && other.phase(*id) <= StepPhase::Started;
        }))
      return true;
  }
  return false;
}

}  // namespace dkron::state
