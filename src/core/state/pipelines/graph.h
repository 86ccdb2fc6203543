// PipelineGraph: the steps of a pipeline run, and their dependencies as they were when it started.
//
// Runs of one root share a stored graph until a dependency is edited. A graph is immutable. The
// functions that take a reader read the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "history.pb.h"
#include "storage/store/store.h"

namespace dkron::state {

// The position of a step in its graph. Each step comes after its parents.
using StepId = std::uint32_t;
inline constexpr StepId kRootStep = 0;
inline constexpr std::uint32_t kPartsLimit = 64;  // Part of the replicated semantics.

class PipelineGraph {
 public:
  using Step = store::PipelineGraph::Step;

  // The row must be valid.
  explicit PipelineGraph(store::PipelineGraph row);
  PipelineGraph(const PipelineGraph&) = delete;
  PipelineGraph& operator=(const PipelineGraph&) = delete;
  static bool is_valid(const store::PipelineGraph& row);

  const store::PipelineGraph& row() const { return row_; }
  StepId size() const { return static_cast<StepId>(links_.size()); }
  const Step& operator[](StepId id) const { return row_.steps(static_cast<int>(id)); }
  std::optional<StepId> find(std::string_view job) const;
  const std::vector<StepId>& children(StepId id) const { return links_[id].children; }
  // By step: true for `first` and for the steps below it.
  std::vector<bool> steps_from(StepId first) const;
  // Its parents, their parents, and so on, from the bottom up.
  std::vector<StepId> steps_above(StepId id) const;

  bool is_finally(StepId id) const;
  // Whether it is a `finally` step, or only follows such steps. A cancellation spares it.
  bool is_cleanup(StepId id) const { return links_[id].is_cleanup; }
  // False if it needs a parent that is not below the root, directly or through the steps above it.
  bool is_reachable(StepId id) const { return links_[id].is_reachable; }
  // Whether it can run several times: once for each run of a parent.
  bool is_repeating(StepId id) const { return links_[id].is_repeating; }
  // How often it can run. Any number above kPartsLimit only means "more".
  std::uint32_t count_parts(StepId id) const { return links_[id].parts; }
  // Whether it runs after a parent's run that ended in this way.
  bool follows(StepId id, bool has_succeeded) const;
  // False for an unrelated job that has taken the name of a deleted step.
  bool is_job_of(StepId id, const store::JobDefinition& job) const;

 private:
  struct Links {
    std::vector<StepId> children;
    std::uint32_t parts = 1;
    bool is_cleanup = false;
    bool is_repeating = false;
    bool is_reachable = true;
  };

  store::PipelineGraph row_;
  std::vector<Links> links_;
  std::unordered_map<std::string_view, StepId> ids_;
};
using PipelineGraphPtr = std::shared_ptr<const PipelineGraph>;

// An ID that no graph of the current dependencies has had or will have.
Result<std::uint64_t> reserve_graph_id(store::Batch& batch);
// Null if there is no such graph.
Result<PipelineGraphPtr> find_graph(const store::Reader& reader, std::uint64_t root_uid,
                                    std::uint64_t id);
// The graph that a run of the job would get now.
Result<PipelineGraphPtr> read_current_graph(const store::Reader& reader, const std::string& root);
// For a run without a stored graph: its steps so far, and the jobs below the unfinished ones.
Result<PipelineGraphPtr> reconstruct_graph(const store::Reader& reader,
                                           const store::PipelineRun& run,
                                           const std::vector<store::PipelineStep>& steps);

}  // namespace dkron::state
