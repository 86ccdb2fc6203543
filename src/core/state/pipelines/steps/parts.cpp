#include "core/state/pipelines/steps/parts.h"

#include <algorithm>
#include <utility>

#include "core/state/pipelines/steps/missing_values.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"

namespace dkron::state {
namespace {

using store::PipelineStep;

template <class Matches>
PipelineStep* find_first_part(PipelineStep* step, Matches matches) {
  const auto found = std::ranges::find_if(*step->mutable_parts(), matches);
  return found == step->mutable_parts()->end() ? nullptr : &*found;
}

Result<bool> has_ended_source(const Pipeline& pipeline, StepId id, PartId part) {
  const PipelineGraph& graph = pipeline.graph();
  const PartSource source = source_of(graph, id, part);
  StepPhase phase = pipeline.phase(source.step);
  if (source.part != 0) {
    DK_ASSIGN(const auto parent, pipeline.step(source.step));
    const PipelineStep* above = find_part(parent, source.part);
    phase = above == nullptr ? StepPhase::Waiting : phase_of(*above);
  }
  return (phase == StepPhase::Succeeded || phase == StepPhase::Failed) &&
         graph.follows(id, phase == StepPhase::Succeeded);
}

void take_outcome(const PipelineStep& part, PipelineStep* step) {
  step->set_outcome(part.outcome());
  step->set_reason(part.reason());
  step->set_is_replaced(part.is_replaced());
  step->set_is_lost(part.is_lost());
  step->set_never_started(part.never_started());
  step->set_deciding_group(part.group());
}

PipelineStep row_without_parts(const PipelineStep& step) {
  PipelineStep row;
  row.set_job(step.job());
  row.set_uid(step.uid());
  row.set_claimed_index(step.claimed_index());
  return row;
}

}  // namespace

PartSource source_of(const PipelineGraph& graph, StepId id, PartId part) {
  DK_ASSERT(graph.is_repeating(id) && part >= 1 && part <= graph.count_parts(id));
  for (const StepId parent : graph[id].parents()) {
    if (part <= graph.count_parts(parent)) return {parent, graph.is_repeating(parent) ? part : 0};
    part -= graph.count_parts(parent);
  }
  std::unreachable();
}

const PipelineStep* find_part(const PipelineStep& step, PartId part) {
  const auto found = std::ranges::find(step.parts(), part, &PipelineStep::part);
  return found == step.parts().end() ? nullptr : &*found;
}

PipelineStep* find_part_of_run(std::int64_t run, PipelineStep* step) {
  return find_first_part(step, [run](const auto& part) { return run != 0 && part.group() == run; });
}

PipelineStep* find_triggered_part(PipelineStep* step) {
  return find_first_part(step,
                         [](const auto& part) { return phase_of(part) == StepPhase::Triggered; });
}

Result<PipelineStep> read_part_or_step(const Pipeline& pipeline, StepId id, PartId part) {
  DK_ASSIGN(const auto step, pipeline.step(id));
  const PipelineStep* found = pipeline.has_parts(id) ? find_part(step, part) : nullptr;
  return found != nullptr ? *found : step;
}

int rank_of_end(const PipelineStep& end) {
  using store::LedgerRow;
  using store::RunSummary;
  // No run has ended yet. Version 9 could judge a step before it triggered it.
  if (end.outcome() == RunSummary::WAITING || end.outcome() == RunSummary::BLOCKED ||
      end.outcome() == RunSummary::NOT_NEEDED ||
      (end.outcome() == RunSummary::SKIPPED && end.reason() == LedgerRow::NONE))
    return 0;
  // Another run of the same step may be the reason.
  if (end.is_replaced() || end.reason() == LedgerRow::CONCURRENCY ||
      end.reason() == LedgerRow::RESTORED)
    return 1;
  if (end.outcome() == RunSummary::SUCCESS) return 2;
  return end.reason() != LedgerRow::NONE ? 3 : 4;
}

void derive_from_parts(PipelineStep* step) {
  const auto weight = [](const PipelineStep& part) {
    return std::pair(may_have_run(part), rank_of_end(part));
  };
  const PipelineStep none;
  const PipelineStep* deciding = &none;
  const PipelineStep* last_ended = &none;
  std::uint32_t open = 0, succeeded = 0, failed = 0;
  std::int64_t open_run = 0;
  for (const PipelineStep& part : step->parts()) {
    const StepPhase phase = phase_of(part);
    succeeded += phase == StepPhase::Succeeded ? 1 : 0;
    failed += phase == StepPhase::Failed ? 1 : 0;
    if (is_open(phase)) {
      ++open;
      open_run = std::max(open_run, part.group());
      continue;
    }
    if (weight(part) >= weight(*deciding)) deciding = &part;
    if (model::get_time(part.finished_at()) >= model::get_time(last_ended->finished_at()))
      last_ended = &part;
  }
  take_outcome(*deciding, step);
  step->set_open_runs(open);
  step->set_succeeded_runs(succeeded);
  step->set_failed_runs(failed);
  step->set_triggers(static_cast<std::uint32_t>(step->parts_size()));
  step->set_group(open > 0 ? open_run : deciding->group());
  step->clear_blocked_by();
  step->clear_finished_at();
  if (last_ended->has_finished_at()) *step->mutable_finished_at() = last_ended->finished_at();
  // A step that follows all parts gets the values of the last one.
  *step->mutable_values() = (last_ended->group() != 0 ? last_ended : deciding)->values();
  if (open > 0) step->clear_marked_by();
}

PipelineStep without_undone_parts(const PipelineStep& step, PartId named) {
  PipelineStep kept = row_without_parts(step);
  for (const PipelineStep& part : step.parts()) {
    const bool is_repeated = named != 0 ? part.part() == named : is_unsuccessful(phase_of(part));
    if (!is_repeated || is_open(phase_of(part))) *kept.add_parts() = part;
  }
  derive_from_parts(&kept);
  return kept;
}

Result<PipelineStep> without_outdated_parts(const Pipeline& pipeline, StepId id) {
  DK_ASSIGN(const auto step, pipeline.step(id));
  PipelineStep kept = row_without_parts(step);
  for (const PipelineStep& part : step.parts()) {
    if (part.part() == 0 || part.part() > pipeline.graph().count_parts(id)) continue;
    DK_ASSIGN(const bool is_current, has_ended_source(pipeline, id, part.part()));
    if (is_current) *kept.add_parts() = part;
  }
  derive_from_parts(&kept);
  return kept;
}

Result<std::vector<PartId>> list_due_parts(const Pipeline& pipeline, StepId id,
                                           const PipelineStep& step) {
  DK_ASSERT(pipeline.has_parts(id));
  const PipelineGraph& graph = pipeline.graph();
  std::vector<PartId> due;
  for (PartId part = 1; part <= graph.count_parts(id); ++part) {
    if (find_part(step, part) != nullptr) continue;
    DK_ASSIGN(const bool has_source, has_ended_source(pipeline, id, part));
    if (!has_source) continue;
    DK_ASSIGN(const auto values, graph[id].condition() == store::PipelineGraph::SUCCESS
                                     ? judge_values_above(pipeline, source_of(graph, id, part).step)
                                     : Pipeline::Verdict());
    if (values.phase == StepPhase::Triggered) due.push_back(part);
  }
  return due;
}

Result<void> skip_due_parts(StepId id, store::LedgerRow::Reason reason, Pipeline* pipeline) {
  if (!pipeline->has_parts(id)) return {};
  DK_ASSIGN(auto step, pipeline->step(id));
  DK_ASSIGN(const auto due, list_due_parts(*pipeline, id, step));
  if (step.parts().empty() || due.empty()) return {};
  for (const PartId number : due) {
    PipelineStep& part = *step.add_parts() = skipped_step("", reason);
    part.set_part(number);
    part.set_never_started(true);
  }
  step.clear_marked_by();
  derive_from_parts(&step);
  return pipeline->put(id, std::move(step));
}

Result<void> mark_parts(const Pipeline& pipeline, StepId id,
                        const google::protobuf::Map<std::string, std::string>& values,
                        PipelineStep* step) {
  DK_ASSIGN(const auto due, list_due_parts(pipeline, id, *step));
  for (const PartId number : due) step->add_parts()->set_part(number);
  for (PipelineStep& part : *step->mutable_parts()) {
    if (phase_of(part) == StepPhase::Succeeded) continue;
    part.set_outcome(store::RunSummary::SUCCESS);
    part.set_marked_by("a user");
    part.clear_reason();
    part.clear_is_replaced();
    for (const auto& [name, value] : values) (*part.mutable_values())[name] = value;
  }
  derive_from_parts(step);
  return {};
}

}  // namespace dkron::state
