#include "pipelines/transition.h"

#include <fmt/format.h>

#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/typed_rows.h"
#include "trace.h"

namespace dkron::sim {
namespace {

void add_parent_step(StepRows& parent, StepRows* step) {
  parent.has_children = true;
  step->parents.push_back(parent.node.job());
  step->ancestors[parent.node.job()] = 1;
  for (const auto& [name, distance] : parent.ancestors) {
    int& nearest = step->ancestors.try_emplace(name, distance + 1).first->second;
    nearest = std::min(nearest, distance + 1);
  }
  step->repeats = !step->is_finally() &&
                  (step->node.parents_size() > 1 ? step->node.needs_any() : parent.repeats);
  step->is_cleanup |= step->is_finally() || parent.is_cleanup;
}

}  // namespace

std::string PipelineRows::describe() const {
  std::string text = run.ShortDebugString();
  for (const auto& [name, step] : steps) {
    store::PipelineStep row = step.row;
    row.clear_job();
    row.clear_values();
    row.clear_finished_at();
    text += fmt::format("\n  {} ({} of {} [{}]): {}", name,
                        store::PipelineGraph::Condition_Name(step.node.condition()),
                        step.node.needs_any() ? "any" : "all", fmt::join(step.parents, " "),
                        row.ShortDebugString());
  }
  return text;
}

PipelineRows PipelineRows::read(const store::Reader& reader, const store::Root& root) {
  PipelineRows rows{
      must(state::read_message<store::PipelineRun>(reader, state::pipeline_key(root)))};
  const auto graph = must(state::read_message<store::PipelineGraph>(
      reader, state::graph_key(root.uid(), rows.run.graph_id())));
  for (const auto& node : graph.steps()) {
    StepRows step{node, must(state::read_message<store::PipelineStep>(
                            reader, state::step_key(root, node.job())))};
    for (const std::uint32_t parent : node.parents())
      add_parent_step(rows.steps.at(graph.steps(static_cast<int>(parent)).job()), &step);
    const auto is_reached = [&rows](const auto& name) { return rows.steps.at(name).is_reachable; };
    step.is_reachable = step.parents.empty() ||
                        (node.needs_any() ? std::ranges::any_of(step.parents, is_reached)
                                          : node.outside_parent().empty() &&
                                                std::ranges::all_of(step.parents, is_reached));
    rows.steps.emplace(node.job(), std::move(step));
  }
  return rows;
}

bool PipelineRows::has_failure() const {
  return std::ranges::any_of(steps, [](const auto& step) { return step.second.leaves_work(); });
}

bool PipelineRows::is_outside_backfill(const std::string& step) const {
  const std::string& first = run.from_step();
  return !first.empty() && step != first && !steps.at(step).ancestors.contains(first);
}

bool Transition::is_resume() const {
  return !is_new() && after.run.revision() != before.run.revision() &&
         (is(state::Kind::ResumePipeline) || is(state::Kind::ManualRun) ||
          is(state::Kind::FinishOwed));
}

bool Transition::decides(const std::string& step) const {
  if (!after.steps.at(step).has_outcome()) return false;
  if (is_new()) return !after.is_outside_backfill(step);
  return !before.steps.empty() && !before.steps.at(step).has_outcome();
}

std::optional<state::FoundJob> Transition::find_job(const std::string& name) const {
  return must(state::find_job_rows(reader, name));
}

std::vector<store::PipelineRun> Transition::siblings() const {
  return must(
      state::list_messages<store::PipelineRun>(reader, state::pipelines_of(after.id().first)));
}

void Transition::expect(bool holds, const std::string& step, const char* fault) const {
  if (holds) return;
  const auto job = find_job(step).value_or(state::FoundJob());
  fail_simulation(fmt::format("{}: step {}\n{}\njob: {}\nbefore: {}\nafter: {}", fault, step,
                              describe_command(command), job.definition.ShortDebugString(),
                              before.describe(), after.describe()));
}

}  // namespace dkron::sim
