#include "roles/api/pipelines/needed_values.h"

#include <algorithm>
#include <set>

#include "core/state/definitions/job_rows.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/owed/undone.h"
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
    const bool writes_values = setting.contains("DKRON_OUTPUT");
    for (std::string_view rest = setting; !rest.empty();) {
      if (rest.starts_with("\\n")) rest.remove_prefix(2);  // As in printf 'a=1\nb=2'.
      const std::string_view word = rest.substr(0, rest.find_first_not_of(kValueNameCharacters));
      rest.remove_prefix(std::min(rest.size(), std::max<std::size_t>(word.size(), 1)));
      if (word.starts_with(kValuePrefix) && word != kValuePrefix) {
        const bool has_default = rest.starts_with(":-") || rest.starts_with(":=");
        if (!has_default) values.named.emplace(word.substr(kValuePrefix.size()));
      } else if (writes_values && (rest.starts_with('=') || rest.starts_with("<<"))) {
        values.produced.emplace(word);
      }
    }
  }
  return values;
}

std::vector<bool> find_steps_above(const state::PipelineGraph& graph, state::StepId last) {
  std::vector<bool> is_above(graph.size());
  for (state::StepId id = last; id > state::kRootStep; --id) {
    if (id != last && !is_above[id]) continue;
    for (const state::StepId parent : graph[id].parents()) is_above[parent] = true;
  }
  return is_above;
}

// Only the steps below the marked one that have yet to succeed name any values.
// The marked step's own values are left to the caller.
Result<std::vector<StepValues>> read_step_values(const PipelineView& view, state::StepId marked) {
  const state::Pipeline& pipeline = view.pipeline();
  std::vector<StepValues> steps(pipeline.graph().size());
  const std::vector<bool> is_below = pipeline.graph().steps_from(marked);
  const std::vector<bool> is_above = find_steps_above(pipeline.graph(), marked);
  for (state::StepId id = 0; id < steps.size(); ++id) {
    const auto& node = pipeline.graph()[id];
    if (pipeline.phase(id) < state::StepPhase::Succeeded) {
      DK_ASSIGN(const auto job, state::read_message<store::JobDefinition>(
                                    view.reader(), store::keys::definition(node.job())));
      steps[id] = scan_settings_for_values(job);
      const bool will_run = is_below[id] ? id != marked : !is_above[id];
      if (will_run) steps[id].supplied = steps[id].produced;
      if (id == marked || !is_below[id]) steps[id].named.clear();
    }
    if (id == marked || !pipeline.has(id, state::StepFlag::HasValues)) continue;
    DK_ASSIGN(const auto step, pipeline.step(id));
    for (const auto& [name, value] : step.values()) steps[id].supplied.insert(name);
  }
  // The mark also passes over the steps above it that have not succeeded.
  for (state::StepId id = 0; id < marked; ++id) {
    if (is_above[id]) steps[marked].produced.merge(steps[id].produced);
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

std::vector<std::string> list_named_values(const std::vector<StepValues>& steps) {
  ValueNames named;
  for (const StepValues& step : steps) named.insert(step.named.begin(), step.named.end());
  return {named.begin(), named.end()};
}

// ---- Backfills

// The selected steps supply the values that they have in that run.
Result<void> supply_kept_values(const store::Reader& reader, const store::PipelineRun& run,
                                const state::PipelineGraph& graph,
                                const std::vector<bool>& is_selected,
                                std::vector<StepValues>* steps) {
  DK_ASSIGN(const auto rows, state::list_steps(reader, run.root()));
  for (const store::PipelineStep& row : rows) {
    const auto id = graph.find(row.job());
    if (!id || !is_selected[*id]) continue;
    for (const auto& [name, value] : row.values()) (*steps)[*id].supplied.insert(name);
  }
  return {};
}

// A step that runs is expected to supply what it did in the latest successful pipeline run.
Result<std::vector<StepValues>> read_backfill_values(const store::Reader& reader,
                                                     const state::PipelineGraph& graph,
                                                     const std::vector<bool>& will_run) {
  std::vector<StepValues> steps(graph.size());
  for (state::StepId id = 0; id < graph.size(); ++id) {
    if (id != state::kRootStep && !will_run[id]) continue;
    DK_ASSIGN(const auto job, state::read_message<store::JobDefinition>(
                                  reader, store::keys::definition(graph[id].job())));
    if (id == state::kRootStep) {
      for (const auto& [name, input] : job.inputs()) {
        if (input.has_default_value()) steps[id].supplied.insert(name);
      }
    } else {
      steps[id] = scan_settings_for_values(job);
      steps[id].supplied = steps[id].produced;
    }
  }
  DK_ASSIGN(auto runs, state::list_messages<store::PipelineRun>(
                           reader, state::pipelines_of(graph[state::kRootStep].uid())));
  std::erase_if(
      runs, [](const auto& run) { return !state::has_succeeded(run) || !run.from_step().empty(); });
  if (!runs.empty()) DK_TRY(supply_kept_values(reader, runs.back(), graph, will_run, &steps));
  return steps;
}

Result<void> require_named_values(const auth::Principal& caller, const state::PipelineGraph& graph,
                                  const std::vector<StepValues>& steps, Instant time) {
  std::vector<std::string> names = list_named_values(steps);
  names.resize(std::min(names.size(), kCheckedValueNamesLimit));
  for (const std::string& name : names) {
    const std::string job = find_step_without(graph, steps, name);
    if (job.empty()) continue;
    const std::string use = auth::may(caller, auth::Capability::Read, job)
                                ? ("job " + job).append(" uses DKRON_VALUE_").append(name)
                                : "a later step uses a value";
    return fail(ErrorCode::Conflict, use + ", which is not kept for " + format_rfc3339(time) +
                                         ". Start at the step that produces it, or run the whole "
                                         "pipeline with --include-dependents");
  }
  return {};
}

// Whether each of the jobs has succeeded in the run, or was not needed.
Result<bool> have_all_succeeded(const store::Reader& reader, const store::PipelineRun& run,
                                const std::set<std::string>& jobs) {
  DK_ASSIGN(const auto pipeline, state::Pipeline::read(reader, run));
  return std::ranges::all_of(jobs, [&pipeline](const std::string& job) {
    const auto id = pipeline.graph().find(job);
    return id && (pipeline.phase(*id) == state::StepPhase::Succeeded ||
                  pipeline.phase(*id) == state::StepPhase::NotNeeded);
  });
}

// Whether one of the steps has a parent that is neither among them nor the root.
bool joins_other_branch(const state::PipelineGraph& graph, const std::vector<bool>& steps) {
  for (state::StepId id = 0; id < graph.size(); ++id) {
    if (steps[id] && std::ranges::any_of(graph[id].parents(), [&steps](state::StepId parent) {
          return parent != state::kRootStep && !steps[parent];
        }))
      return true;
  }
  return false;
}

std::string some_times_text(const std::vector<Instant>& times) {
  return format_rfc3339(times.front()) +
         (times.size() > 1 ? " and " + std::to_string(times.size() - 1) + " more" : "");
}

}  // namespace

Result<void> check_mark_values(const PipelineView& view, const state::ResumeRequest& mark,
                               UnknownValues unknown, std::vector<std::string>* warnings) {
  const state::PipelineGraph& graph = view.pipeline().graph();
  const state::StepId marked = graph.find(mark.marked_step()).value_or(graph.size());
  DK_ASSERT(marked < graph.size());
  DK_ASSIGN(auto row, view.pipeline().step(marked));
  if (marked == state::kRootStep)
    DK_TRY(
        state::take_values_of_root_success(view.pipeline().reader(), view.pipeline().run(), &row));
  model::Values values(mark.marked_values().begin(), mark.marked_values().end());
  values.insert(row.values().begin(), row.values().end());
  DK_TRY(model::validate_values(values));

  DK_ASSIGN(auto steps, read_step_values(view, marked));
  ValueNames& produced = steps[marked].produced;
  DK_TRY(add_values_of_other_runs(view, mark.marked_step(), &produced));
  std::vector<std::string> names = list_named_values(steps);
  std::erase_if(names, [&](const std::string& name) { return values.contains(name); });
  std::ranges::stable_partition(names, [&](const auto& name) { return produced.contains(name); });
  names.resize(std::min(names.size(), kCheckedValueNamesLimit));

  std::vector<std::string> uses, flags;
  for (const std::string& name : names) {
    const std::string job = find_step_without(graph, steps, name);
    if (job.empty()) continue;
    const std::string use = "job " + view.name_of(job) + " uses DKRON_VALUE_" + name;
    if (produced.contains(name) ||
        (produced.empty() && unknown == UnknownValues::Refuse && view.is_shown(job))) {
      uses.push_back(use);
      flags.push_back("--value " + name + "=VALUE");
    } else if (view.is_shown(job)) {
      warnings->push_back(use + ", which no step above it is known to supply");
    }
  }
  if (uses.empty()) return {};
  return fail(ErrorCode::Conflict, joined(uses, " and ") + ", which job " + mark.marked_step() +
                                       " would have passed on. Pass `" + joined(flags, " ") +
                                       "`, or the field `values`");
}

Result<void> check_root_mark_values(const store::Reader& reader, const auth::Principal& caller,
                                    const state::ResumeRequest& mark) {
  DK_ASSIGN(const auto graph, state::read_current_graph(reader, mark.marked_step()));
  std::vector<bool> will_run(graph->size(), true);
  will_run[state::kRootStep] = false;
  DK_ASSIGN(auto steps, read_backfill_values(reader, *graph, will_run));
  for (const auto& [name, value] : mark.marked_values())
    steps[state::kRootStep].supplied.insert(name);
  std::vector<std::string> names = list_named_values(steps);
  names.resize(std::min(names.size(), kCheckedValueNamesLimit));
  std::vector<std::string> flags;
  for (const std::string& name : names) {
    const std::string job = find_step_without(*graph, steps, name);
    if (job.empty()) continue;
    flags.push_back("--value " + (auth::may(caller, auth::Capability::Read, job) ? name : "NAME") +
                    "=VALUE");
  }
  if (flags.empty()) return {};
  return fail(ErrorCode::Conflict, "later steps use values that job " + mark.marked_step() +
                                       " would have passed on. Pass `" + joined(flags, " ") +
                                       "`, or the field `values`");
}

Result<std::vector<std::string>> check_backfill_values(const store::Reader& reader,
                                                       const auth::Principal& caller,
                                                       const std::string& root,
                                                       const std::string& step,
                                                       const std::vector<Instant>& times) {
  DK_ASSIGN(const auto graph, state::read_current_graph(reader, root));
  const auto first = graph->find(step);
  const auto will_run = first ? graph->steps_from(*first) : std::vector<bool>(graph->size());
  std::vector<bool> is_left_out = will_run;
  is_left_out.flip();
  DK_ASSIGN(const auto steps, read_backfill_values(reader, *graph, will_run));
  DK_ASSIGN(auto above, state::with_ancestors(reader, {step}));
  std::erase_if(above, [&](const std::string& job) { return job == step || !graph->find(job); });
  const bool has_join = joins_other_branch(*graph, will_run);
  std::vector<Instant> unknown, incomplete, early;
  for (const Instant time : times) {
    const std::uint64_t uid = (*graph)[state::kRootStep].uid();
    DK_ASSIGN(const auto run, state::find_pipeline_at(reader, uid, time));
    DK_ASSIGN(const auto owed, state::find_owed_time(reader, uid, time.unix_nanos()));
    const bool has_root_success = owed && owed->has_root_success();
    if (!run && !has_root_success) {
      unknown.push_back(time);
      if (owed) early.push_back(time);
      continue;
    }
    std::set<std::string> needed = above;
    std::vector<StepValues> kept = steps;
    if (has_root_success) {
      needed.erase(root);
      for (const auto& [name, value] : owed->root_success().values())
        kept[state::kRootStep].supplied.insert(name);
    }
    DK_ASSIGN(const bool is_complete,
              run ? have_all_succeeded(reader, *run, needed) : needed.empty());
    if (is_complete && !has_root_success && run->from_step().empty()) continue;
    if (!is_complete) incomplete.push_back(time);
    // With an earlier pipeline run, a join is blocked by the steps that have not succeeded in it.
    if (owed && (!is_complete || (!run && has_join))) early.push_back(time);
    if (run) DK_TRY(supply_kept_values(reader, *run, *graph, is_left_out, &kept));
    DK_TRY(require_named_values(caller, *graph, kept, time));
  }
  std::vector<std::string> warnings;
  if (!unknown.empty()) {
    DK_TRY(require_named_values(caller, *graph, steps, unknown.front()));
    warnings.push_back("job " + step + " gets no values for " + some_times_text(unknown) +
                       ", because no earlier pipeline run is kept");
  }
  if (!incomplete.empty())
    warnings.push_back("job " + step + " may lack values for " + some_times_text(incomplete) +
                       ", because a step above it has not succeeded");
  if (!early.empty())
    warnings.push_back("steps run before their parents for " + some_times_text(early) +
                       ", and are not repeated when the rest is finished; `dkron owed finish " +
                       root + "` runs them all in order");
  return warnings;
}

}  // namespace dkron::api
