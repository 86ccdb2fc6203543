#include "roles/api/pipelines/mark_values.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/state/typed_rows.h"
#include "domain/model/values.h"
#include "lib/base/assert.h"
#include "lib/base/text/lists.h"

namespace dkron::api {
namespace {

using ValueNames = std::set<std::string>;

// Each name costs one pass over the graph.
constexpr std::size_t kCheckedValueNamesLimit = 128;
constexpr std::string_view kValuePrefix = "DKRON_VALUE_";
constexpr std::string_view kValueNameCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";

struct StepValues {
  ValueNames named;
  ValueNames produced;  // As far as its settings show.
  ValueNames supplied;  // What it has passed on, or will once it has run.
};

StepValues scan_settings_for_values(const store::JobDefinition& job) {
  StepValues values;
  for (const auto& [name, pointer] : job.outputs().entries()) values.produced.insert(name);
  for (const auto& [key, setting] : job.executor_config().entries()) {
    const bool writes_values = setting.find("DKRON_OUTPUT") != std::string::npos;
    for (std::string_view rest = setting; !rest.empty();) {
      if (rest.starts_with("\\n")) rest.remove_prefix(2);  // As in printf 'a=1\nb=2'.
      const std::string_view word = rest.substr(0, rest.find_first_not_of(kValueNameCharacters));
      rest.remove_prefix(std::min(rest.size(), std::max<std::size_t>(word.size(), 1)));
      if (word.starts_with(kValuePrefix) && word != kValuePrefix) {
        values.named.emplace(word.substr(kValuePrefix.size()));
      } else if (writes_values && (rest.starts_with('=') || rest.starts_with("<<"))) {
        values.produced.emplace(word);
      }
    }
  }
  return values;
}

// Only the steps below the marked one that have yet to succeed name any values.
Result<std::vector<StepValues>> read_step_values(const PipelineView& view, state::StepId marked) {
  const state::Pipeline& pipeline = view.pipeline();
  std::vector<StepValues> steps(pipeline.graph().size());
  std::vector<bool> is_below(steps.size());
  for (state::StepId id = 0; id < steps.size(); ++id) {
    const auto& node = pipeline.graph()[id];
    is_below[id] = std::ranges::any_of(
        node.parents(), [&](state::StepId parent) { return parent == marked || is_below[parent]; });
    if (pipeline.phase(id) < state::StepPhase::Succeeded) {
      DK_ASSIGN(const auto job, state::read_message<store::JobDefinition>(
                                    view.reader(), store::keys::definition(node.job())));
      steps[id] = scan_settings_for_values(job);
      if (id != marked) steps[id].supplied = steps[id].produced;
      if (!is_below[id]) steps[id].named.clear();
    }
    if (!pipeline.has(id, state::StepFlag::HasValues)) continue;
    DK_ASSIGN(const auto step, pipeline.step(id));
    for (const auto& [name, value] : step.values()) steps[id].supplied.insert(name);
  }
  for (const auto* given : {&pipeline.run().inputs().env(), &pipeline.run().inherited()}) {
    for (const auto& [name, value] : *given) steps[state::kRootStep].supplied.insert(name);
  }
  return steps;
}

// The settings of a job that runs a script file do not show what it produces.
Result<void> add_values_of_other_runs(const PipelineView& view, const std::string& job,
                                      ValueNames* produced) {
  DK_ASSIGN(const auto runs,
            state::list_messages<store::PipelineRun>(
                view.reader(), state::pipelines_of(view.pipeline().run().root().uid())));
  for (const store::PipelineRun& run : runs) {
    DK_ASSIGN(const auto step, state::read_message<store::PipelineStep>(
                                   view.reader(), state::step_key(run.root(), job)));
    for (const auto& [name, value] : step.values()) produced->insert(name);
  }
  return {};
}

// The job of the first step that names the value and would not get it; empty if there is none.
std::string find_step_without(const state::PipelineGraph& graph,
                              const std::vector<StepValues>& steps, const std::string& name) {
  std::vector<bool> passes_on(steps.size());
  for (state::StepId id = 0; id < steps.size(); ++id) {
    const bool receives = std::ranges::any_of(
        graph[id].parents(), [&](state::StepId parent) -> bool { return passes_on[parent]; });
    if (!receives && steps[id].named.contains(name)) return graph[id].job();
    passes_on[id] = receives || steps[id].supplied.contains(name);
  }
  return "";
}

}  // namespace

Result<void> check_mark_values(const PipelineView& view, const state::ResumeRequest& mark,
                               std::vector<std::string>* warnings) {
  const state::PipelineGraph& graph = view.pipeline().graph();
  const state::StepId marked = graph.find(mark.marked_step()).value_or(graph.size());
  DK_ASSERT(marked < graph.size());
  DK_ASSIGN(const auto row, view.pipeline().step(marked));
  model::Values values(mark.marked_values().begin(), mark.marked_values().end());
  values.insert(row.values().begin(), row.values().end());
  DK_TRY(model::validate_values(values));

  DK_ASSIGN(auto steps, read_step_values(view, marked));
  ValueNames& produced = steps[marked].produced;
  DK_TRY(add_values_of_other_runs(view, mark.marked_step(), &produced));
  ValueNames named;
  for (const StepValues& step : steps) named.insert(step.named.begin(), step.named.end());
  std::vector<std::string> names(named.begin(), named.end());
  std::erase_if(names, [&](const std::string& name) { return values.contains(name); });
  std::ranges::stable_partition(names, [&](const auto& name) { return produced.contains(name); });
  names.resize(std::min(names.size(), kCheckedValueNamesLimit));

  std::vector<std::string> uses, flags;
  for (const std::string& name : names) {
    const std::string job = find_step_without(graph, steps, name);
    if (job.empty()) continue;
    const std::string use = "job " + view.name_of(job) + " uses DKRON_VALUE_" + name;
    if (produced.contains(name)) {
      uses.push_back(use);
      flags.push_back("--value " + name + "=VALUE");
    } else if (view.is_shown(job)) {
      warnings->push_back(use + ", which no step above it is known to supply");
    }
  }
  if (uses.empty()) return {};
  return fail(ErrorCode::Conflict, joined(uses, " and ") + ", which job " + mark.marked_step() +
                                       " would have produced. Pass `" + joined(flags, " ") +
                                       "`, or the field `values`");
}

}  // namespace dkron::api
