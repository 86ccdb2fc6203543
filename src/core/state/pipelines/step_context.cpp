#include "core/state/pipelines/step_context.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/pipelines/root_inputs.h"
#include "core/state/pipelines/steps/parts.h"
#include "core/state/runs/execution_id.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

using StoredValues = google::protobuf::Map<std::string, std::string>;

// Takes values from the nearest source to the farthest.
class ValueCollector {
 public:
  explicit ValueCollector(StoredValues* received) : received_(*received) {}

  // `root` is set if the values may include the root's variables.
  void add(const StoredValues& values, bool is_from_parent, const RootInputs* root = nullptr) {
    // The order decides which values fit, so it must be the same on every server.
    std::vector<std::pair<std::string_view, std::string_view>> added;
    for (const auto& [name, value] : values) {
      if (root != nullptr && root->is_withheld(name)) continue;
      if (!received_.contains(name) && std::ranges::all_of(name, is_variable_character))
        added.emplace_back(name, value);
    }
    std::ranges::sort(added);
    for (const auto& [name, value] : added) {
      if (!is_from_parent) inherited_bytes_ += name.size() + value.size();
      if (!is_full()) received_[std::string(name)] = value;
    }
  }
  bool is_full() const { return inherited_bytes_ > kInheritedValuesLimitBytes; }

 private:
  StoredValues& received_;
  std::size_t inherited_bytes_ = 0;
};

// The step itself, and then its ancestors by distance. Of two parents, the later one comes first.
std::vector<StepId> list_by_distance(const PipelineGraph& graph, StepId id) {
  std::vector<bool> is_listed(id);
  std::vector<StepId> steps{id};
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const auto& parents = graph[steps[i]].parents();
    for (auto parent = parents.rbegin(); parent != parents.rend(); ++parent) {
      if (is_listed[*parent]) continue;
      is_listed[*parent] = true;
      steps.push_back(*parent);
    }
  }
  return steps;
}

// A part gets the values of the runs that have led to it, before those of any other branch.
Result<void> add_values_of_sources(const Pipeline& pipeline, StepId id, PartId part,
                                   ValueCollector* values) {
  const PipelineGraph& graph = pipeline.graph();
  PartSource source{id, part};
  while (source.part != 0) {
    const bool is_parent = source.step == id;
    source = source_of(graph, source.step, source.part);
    DK_ASSIGN(const auto row, read_part_or_step(pipeline, source.step, source.part));
    values->add(row.values(), is_parent);
  }
  for (const StepId above : list_by_distance(graph, source.step)) {
    if (!pipeline.has(above, StepFlag::HasValues) || values->is_full()) continue;
    DK_ASSIGN(const auto row, pipeline.step(above));
    values->add(row.values(), false);
  }
  return {};
}

}  // namespace

Result<std::string> add_step_context(const Pipeline& pipeline, StepId id,
                                     const store::JobDefinition& job, store::OpenGroup* run) {
  const store::PipelineRun& whole = pipeline.run();
  store::OpenGroup::Step& context = *run->mutable_step();
  context.set_is_replayable(true);
  context.set_has_children(!pipeline.graph().children(id).empty());
  if (whole.has_scheduled_at()) {
    *context.mutable_scheduled_at() = whole.scheduled_at();
    if (whole.is_backfill() || (id == kRootStep && model::parents_of(job).empty()))
      *run->mutable_scheduled_at() = whole.scheduled_at();
  }
  DK_ASSIGN(const RootInputs root, RootInputs::read(pipeline, job));
  if (id == kRootStep) {
    if (whole.has_inputs()) *run->mutable_inputs() = whole.inputs();
    *context.mutable_received() = whole.inherited();
    root.classify(run);
    return withhold_from_request(job, run);
  }
  context.clear_received();
  ValueCollector values(context.mutable_received());
  bool has_values_of_parent = false;
  if (pipeline.has_parts(id) && context.part() != 0 &&
      context.part() <= pipeline.graph().count_parts(id))
    DK_TRY(add_values_of_sources(pipeline, id, context.part(), &values));
  if (pipeline.count(StepFlag::HasValues) > 0) {
    const std::vector<StepId> steps = list_by_distance(pipeline.graph(), id);
    for (std::size_t i = 1; i < steps.size() && !values.is_full(); ++i) {
      if (!pipeline.has(steps[i], StepFlag::HasValues)) continue;
      DK_ASSIGN(const auto ancestor, pipeline.step(steps[i]));
      const bool is_parent = std::cmp_less_equal(i, pipeline.graph()[id].parents_size());
      values.add(ancestor.values(), is_parent);
      has_values_of_parent |= is_parent;
    }
  }
  values.add(whole.inherited(), false, &root);
  values.add(whole.inputs().env(), false, &root);
  context.set_has_optional_values(!context.received().empty() && !has_values_of_parent &&
                                  !settings_contain(job, "DKRON_VALUE_", false));
  DK_ASSIGN(std::string warning, root.pass_to(run));
  if (values.is_full())
    return "the values from above its parents exceed 32 KiB, so it did not get the farthest ones";
  return warning;
}

Result<ReplayedStep> find_replayed_step(const store::Reader& reader,
                                        const store::JobDefinition& job,
                                        const std::string& execution_id) {
  store::Execution found;
  DK_TRY(scan_prefix<store::Execution>(reader, store::keys::executions_of(job.uid()),
                                       [&](std::string_view, store::Execution&& row) {
                                         if (!has_execution_id(row, execution_id)) return true;
                                         found = std::move(row);
                                         return false;
                                       }));
  ReplayedStep replayed;
  if (found.has_step()) replayed.context = found.step();
  if (found.root_uid() == 0) return replayed;
  replayed.root = root_of(found);
  if (replayed.context) return replayed;
  // Executions from before cluster version 10 have no copy.
  DK_ASSIGN(const auto pipeline, Pipeline::find(reader, *replayed.root));
  const auto id = pipeline ? pipeline->graph().find(job.name()) : std::nullopt;
  if (!id) return replayed;
  store::OpenGroup run;
  DK_TRY(add_step_context(*pipeline, *id, job, &run));
  replayed.context = run.step();
  return replayed;
}

}  // namespace dkron::state
