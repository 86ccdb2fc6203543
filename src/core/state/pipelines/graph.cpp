#include "core/state/pipelines/graph.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/start/facts.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

store::PipelineGraph::Condition condition_of(const store::JobDefinition& job) {
  if (job.on_parent() == "failure") return store::PipelineGraph::FAILURE;
  if (job.on_parent() == "always") return store::PipelineGraph::ALWAYS;
  if (job.on_parent() == "finally") return store::PipelineGraph::FINALLY;
  return store::PipelineGraph::SUCCESS;
}

// Collects jobs in any order, beginning with the root.
class GraphBuilder {
 public:
  explicit GraphBuilder(const store::Reader& reader) : reader_(reader) {}

  void add(const std::string& job, const store::PipelineStep* recorded = nullptr) {
    const auto [found, is_new] = positions_.try_emplace(job, nodes_.size());
    if (is_new) nodes_.emplace_back().step.set_job(job);
    if (recorded != nullptr) nodes_[found->second].recorded = recorded;
  }

  void use_job_history() { uses_history_ = true; }
  void doubt_edits_after(Instant time) { began_ = time; }

  Result<PipelineGraphPtr> build() {
    DK_ASSERT(!nodes_.empty());
    for (std::size_t i = 0; i < nodes_.size(); ++i) DK_TRY(read(&nodes_[i]));
    for (std::size_t i = 1; i < nodes_.size(); ++i) link(i);
    return std::make_shared<const PipelineGraph>(sort());
  }

 private:
  struct Node {
    PipelineGraph::Step step;
    const store::PipelineStep* recorded = nullptr;
    std::vector<std::string> parent_names;
    std::vector<std::size_t> children;
    bool is_edited = false;  // Since the pipeline run began.
    int sorted_parents = 0;
    StepId id = 0;
  };

  // The rules of a step belong to its parents, so they come from the newest version of the job that
  // had the recorded ones.
  Result<store::JobDefinition> read_definition(const Node& node) const {
    DK_ASSIGN(auto current, read_message<store::JobDefinition>(
                                reader_, store::keys::definition(node.step.job())));
    if (!uses_history_ || node.recorded == nullptr || node.recorded->parents().empty())
      return current;
    const auto has_recorded_parents = [&node](const store::JobDefinition& job) {
      return std::ranges::is_permutation(model::parents_of(job), node.recorded->parents());
    };
    if (has_recorded_parents(current)) return current;
    DK_ASSIGN(const auto versions, list_messages<store::JobDefinition>(
                                       reader_, store::keys::versions_of(current.uid())));
    const auto found = std::find_if(versions.rbegin(), versions.rend(), has_recorded_parents);
    return found == versions.rend() ? current : *found;
  }

  Result<void> read(Node* node) {
    DK_ASSIGN(const auto job, read_definition(*node));
    const store::PipelineStep* recorded = node->recorded;
    node->step.set_uid(recorded != nullptr ? recorded->uid() : job.uid());
    if (node != &nodes_.front()) node->step.set_condition(condition_of(job));
    node->step.set_needs_any(job.parents_needed() == "any");
    node->is_edited = began_ && model::get_time(job.changed_at()) > *began_;
    node->parent_names = model::parents_of(job);
    if (recorded != nullptr) {
      if (!recorded->parents().empty())
        node->parent_names.assign(recorded->parents().begin(), recorded->parents().end());
      if (recorded->open_runs() == 0 && recorded->reason() != store::LedgerRow::RESTORED) return {};
    }
    DK_ASSIGN(const auto state,
              read_message<store::JobState>(reader_, store::keys::state(job.uid())));
    for (const std::string& child : state.dependent_jobs()) add(child);
    return {};
  }

  void link(std::size_t position) {
    PipelineGraph::Step& step = nodes_[position].step;
    for (const std::string& name : nodes_[position].parent_names) {
      if (const auto parent = positions_.find(name); parent != positions_.end()) {
        step.add_parents(static_cast<std::uint32_t>(parent->second));
        nodes_[parent->second].children.push_back(position);
      } else if (step.outside_parent().empty()) {
        step.set_outside_parent(name);
      }
    }
    if (nodes_[position].is_edited && has_passed_a_parent(nodes_[position]))
      step.set_needs_any(true);
  }

  // Version 9 recorded the parents of a step, but not whether it needed all of them. It did not, if
  // it was triggered before a run of one of them had ended.
  bool has_passed_a_parent(const Node& node) const {
    if (node.recorded == nullptr || node.step.parents_size() < 2 ||
        (node.recorded->open_runs() == 0 && node.recorded->group() == 0))
      return false;
    return std::ranges::any_of(node.step.parents(), [&](std::uint32_t position) {
      const store::PipelineStep* parent = nodes_[position].recorded;
      return parent == nullptr || parent->group() == 0 ||
             parent->outcome() == store::RunSummary::WAITING;
    });
  }

  // Leaves out the jobs of a cycle, which only a damaged state can have.
  store::PipelineGraph sort() {
    std::vector<std::size_t> order;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      if (nodes_[i].step.parents().empty()) order.push_back(i);
    }
    store::PipelineGraph graph;
    for (std::size_t i = 0; i < order.size(); ++i) {
      Node& node = nodes_[order[i]];
      node.id = static_cast<StepId>(i);
      for (std::uint32_t& parent : *node.step.mutable_parents()) parent = nodes_[parent].id;
      for (const std::size_t child : node.children) {
        if (++nodes_[child].sorted_parents == nodes_[child].step.parents_size())
          order.push_back(child);
      }
      *graph.add_steps() = std::move(node.step);
    }
    return graph;
  }

  const store::Reader& reader_;
  bool uses_history_ = false;
  std::optional<Instant> began_;
  std::deque<Node> nodes_;
  std::unordered_map<std::string, std::size_t> positions_;
};

// Every command of a run needs its graph, so each thread keeps the large ones that it has parsed.
// They are found by their bytes, so the cache can never be out of date.
PipelineGraphPtr parse_graph(std::string bytes) {
  constexpr std::size_t kCachedGraphs = 8;
  constexpr std::size_t kSmallGraphBytes = 512;
  thread_local std::deque<std::pair<std::string, PipelineGraphPtr>> cache;
  for (const auto& [known, graph] : cache) {
    if (known == bytes) return graph;
  }
  store::PipelineGraph row;
  if (!parse_into(bytes, &row) || !PipelineGraph::is_valid(row)) return nullptr;
  auto graph = std::make_shared<const PipelineGraph>(std::move(row));
  if (bytes.size() > kSmallGraphBytes) cache.emplace_front(std::move(bytes), graph);
  if (cache.size() > kCachedGraphs) cache.pop_back();
  return graph;
}

}  // namespace

PipelineGraph::PipelineGraph(store::PipelineGraph row)
    : row_(std::move(row)), links_(static_cast<std::size_t>(row_.steps_size())) {
  DK_ASSERT(is_valid(row_));
  ids_.reserve(links_.size());
  for (StepId id = 0; id < size(); ++id) {
    const Step& step = (*this)[id];
    ids_.emplace(step.job(), id);
    if (step.parents().empty()) continue;
    for (const StepId parent : step.parents()) links_[parent].children.push_back(id);
    const bool is_join =
        !step.needs_any() && (step.parents_size() > 1 || !step.outside_parent().empty());
    links_[id].is_repeating =
        !is_finally(id) && !is_join && (step.parents_size() > 1 || is_repeating(step.parents(0)));
    if (is_repeating(id)) {
      links_[id].parts = 0;
      for (const StepId parent : step.parents())
        links_[id].parts = std::min(links_[id].parts + count_parts(parent), kPartsLimit + 1);
    }
    links_[id].is_cleanup =
        is_finally(id) ||
        std::ranges::all_of(step.parents(), [this](StepId parent) { return is_cleanup(parent); });
    const auto reached = std::ranges::count_if(
        step.parents(), [this](StepId parent) { return is_reachable(parent); });
    links_[id].is_reachable = step.needs_any()
                                  ? reached > 0
                                  : reached == step.parents_size() && step.outside_parent().empty();
  }
}

bool PipelineGraph::is_valid(const store::PipelineGraph& row) {
  StepId id = 0;
  for (const Step& step : row.steps()) {
    if (std::ranges::any_of(step.parents(), [id](StepId parent) { return parent >= id; }))
      return false;
    ++id;
  }
  return id > 0;
}

std::optional<StepId> PipelineGraph::find(std::string_view job) const {
  const auto found = ids_.find(job);
  return found == ids_.end() ? std::nullopt : std::optional(found->second);
}

std::vector<bool> PipelineGraph::steps_from(StepId first) const {
  DK_ASSERT(first < size());
  std::vector<bool> steps(size());
  steps[first] = true;
  for (StepId id = first; id < size(); ++id) {
    if (!steps[id]) continue;
    for (const StepId child : children(id)) steps[child] = true;
  }
  return steps;
}

std::vector<StepId> PipelineGraph::steps_above(StepId id) const {
  DK_ASSERT(id < size());
  std::vector<StepId> steps;
  std::vector<bool> is_above(id + 1);
  for (StepId other = id + 1; other-- > 0;) {
    if (other != id && !is_above[other]) continue;
    if (other != id) steps.push_back(other);
    for (const StepId parent : (*this)[other].parents()) is_above[parent] = true;
  }
  return steps;
}

bool PipelineGraph::is_finally(StepId id) const {
  return (*this)[id].condition() == store::PipelineGraph::FINALLY;
}

bool PipelineGraph::follows(StepId id, bool has_succeeded) const {
  return (*this)[id].condition() !=
         (has_succeeded ? store::PipelineGraph::FAILURE : store::PipelineGraph::SUCCESS);
}

bool PipelineGraph::is_job_of(StepId id, const store::JobDefinition& job) const {
  return job.uid() == (*this)[id].uid() ||
         std::ranges::any_of(model::parents_of(job),
                             [this](const std::string& parent) { return ids_.contains(parent); });
}

Result<std::uint64_t> reserve_graph_id(store::Batch& batch) {
  DK_ASSIGN(auto counters, read_message<store::PipelineCounters>(batch, kPipelineCountersKey));
  counters.set_graph_edits(counters.graph_edits() + 2);
  batch.put(kPipelineCountersKey, to_row_bytes(counters));
  return counters.graph_edits();
}

Result<PipelineGraphPtr> find_graph(const store::Reader& reader, std::uint64_t root_uid,
                                    std::uint64_t id) {
  DK_ASSIGN(auto bytes, reader.get(graph_key(root_uid, id)));
  return bytes ? parse_graph(std::move(*bytes)) : nullptr;
}

Result<PipelineGraphPtr> read_current_graph(const store::Reader& reader, const std::string& root) {
  GraphBuilder builder(reader);
  builder.add(root);
  return builder.build();
}

Result<PipelineGraphPtr> reconstruct_graph(const store::Reader& reader,
                                           const store::PipelineRun& run,
                                           const std::vector<store::PipelineStep>& steps) {
  GraphBuilder builder(reader);
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  if (cluster_version_of(cluster) >= kUnreportedStepsVersion) {
    builder.use_job_history();
    // A backfill can begin below the parents of a step, and a resume starts them again.
    if (!run.is_backfill() && run.resumes() == 0)
      builder.doubt_edits_after(Instant::from_unix_nanos(run.root().group()));
  }
  builder.add(run.job());
  for (const store::PipelineStep& step : steps) builder.add(step.job(), &step);
  return builder.build();
}

}  // namespace dkron::state
