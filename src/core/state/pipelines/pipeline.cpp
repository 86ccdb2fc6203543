#include "core/state/pipelines/pipeline.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/reasons.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

using store::RunSummary;

constexpr unsigned kPhaseBits = 0x0f;

StepPhase phase_in(char byte) {
  return static_cast<StepPhase>(static_cast<std::uint8_t>(byte) & kPhaseBits);
}

// How favorable the verdict of one parent is.
int rank_of_verdict(StepPhase verdict) {
  constexpr std::array kOrder{StepPhase::NotNeeded, StepPhase::Blocked, StepPhase::Waiting,
                              StepPhase::Triggered};
  return static_cast<int>(std::ranges::find(kOrder, verdict) - kOrder.begin());
}

bool has_only_runs_of_parts(const store::PipelineStep& step) {
  const auto count = [&step](auto matches) {
    return std::ranges::count_if(step.parts(), matches, phase_of);
  };
  return count(is_open) == step.open_runs() &&
         count([](auto phase) { return phase == StepPhase::Succeeded; }) == step.succeeded_runs() &&
         count([](auto phase) { return phase == StepPhase::Failed; }) == step.failed_runs();
}

}  // namespace

StepPhase phase_of(const store::PipelineStep& step) {
  if (step.open_runs() > 0) return step.group() != 0 ? StepPhase::Started : StepPhase::Triggered;
  if (step.is_replaced()) return StepPhase::Replaced;
  switch (step.outcome()) {
    case RunSummary::WAITING: return StepPhase::Waiting;
    case RunSummary::SUCCESS: return StepPhase::Succeeded;
    case RunSummary::BLOCKED: return StepPhase::Blocked;
    case RunSummary::NOT_NEEDED: return StepPhase::NotNeeded;
    case RunSummary::SKIPPED: return StepPhase::Skipped;
    default: return step.group() != 0 ? StepPhase::Failed : StepPhase::Skipped;
  }
}

bool is_running(const store::PipelineRun& run) {
  return run.open_runs() > 0 || run.is_behind();
}

bool has_succeeded(const store::PipelineRun& run) {
  return !is_running(run) && std::ranges::none_of(run.progress(), [](char byte) {
    return is_unsuccessful(phase_in(byte));
  });
}

bool may_have_run(const store::PipelineStep& step) {
  // Complete reports can show that the old servers have not started it either.
  const bool is_cleared = step.never_started() && !step.has_finished_at();
  return is_unsuccessful(step) && (step.is_lost() || (may_have_run(step.reason()) && !is_cleared));
}

bool is_unreported(const store::PipelineStep& step) {
  return step.group() == 0 &&
         (step.reason() == store::LedgerRow::FAILOVER ||
          (step.reason() == store::LedgerRow::RESTORED && !step.has_finished_at()));
}

bool awaits_turn(const store::PipelineStep& step) {
  return step.reason() == store::LedgerRow::ACTIVE_RUNS && is_unsuccessful(step);
}

Pipeline::Pipeline(const store::Reader& reader, store::PipelineRun run, PipelineGraphPtr graph)
    : reader_(&reader), run_(std::move(run)), graph_(std::move(graph)) {
  DK_ASSERT(graph_ != nullptr);
  run_.mutable_progress()->resize(graph_->size());
}

Result<Pipeline> Pipeline::read(const store::Reader& reader, store::PipelineRun run) {
  DK_ASSIGN(auto graph, find_graph(reader, run.root().uid(), run.graph_id()));
  if (graph != nullptr) return Pipeline(reader, std::move(run), std::move(graph));
  DK_ASSIGN(const auto steps, list_steps(reader, run.root()));
  DK_ASSIGN(graph, reconstruct_graph(reader, run, steps));
  run.clear_graph_id();
  run.clear_progress();
  run.set_is_adopted(true);
  DK_ASSIGN(const auto backfill, find_backfill(reader, run.root().uid()));
  if (run.backfill_id() != 0 && backfill && backfill->status() == store::Backfill::CANCELED) {
    run.set_stop(store::PipelineRun::BACKFILL_CANCELED);
    run.set_canceled_by(backfill->canceled_by());
  }
  Pipeline pipeline(reader, std::move(run), graph);
  for (StepId id = 0; id < graph->size(); ++id) DK_TRY(pipeline.adopt(id));
  return pipeline;
}

Result<std::optional<Pipeline>> Pipeline::find(const store::Reader& reader,
                                               const store::Root& root) {
  DK_ASSIGN(auto run, find_pipeline(reader, root));
  if (!run) return std::nullopt;
  DK_ASSIGN(auto pipeline, read(reader, std::move(*run)));
  return std::optional(std::move(pipeline));
}

Result<std::optional<Pipeline>> Pipeline::find_other(const store::Root& root) const {
  DK_ASSERT(root.uid() == run_.root().uid());
  DK_ASSIGN(auto other, find_pipeline(*reader_, root));
  if (!other || other->graph_id() == 0 || other->graph_id() != run_.graph_id())
    return find(*reader_, root);
  return std::optional(Pipeline(*reader_, std::move(*other), graph_));
}

// Fills in what version 9 did not store. It had no rows below a trigger that a restore dropped.
Result<void> Pipeline::adopt(StepId id) {
  DK_ASSIGN(auto row, step(id));
  const StepPhase recorded = phase_of(row);
  if (recorded != StepPhase::Waiting) {
    DK_ASSIGN(const std::uint32_t triggers, count_triggers(id));
    row.set_triggers(triggers);
    row.set_succeeded_runs(row.outcome() == RunSummary::SUCCESS ? 1 : 0);
    row.set_failed_runs(recorded == StepPhase::Failed ? 1 : 0);
    if (row.open_runs() == 0 || row.has_finished_at()) row.set_deciding_group(row.group());
    if (recorded == StepPhase::Failed) {
      DK_ASSIGN(const auto attempts, read_attempts(*reader_, row.uid(), row.group()));
      row.set_is_lost(row.is_lost() || std::ranges::any_of(attempts, &store::Execution::lost));
    }
    DK_TRY(put(id, std::move(row)));
  } else if (!is_running(run_)) {
    DK_ASSIGN(const Verdict verdict, judge(id));
    row.set_outcome(RunSummary::SKIPPED);
    row.set_reason(store::LedgerRow::RESTORED);
    DK_TRY(verdict.phase <= StepPhase::Triggered ? put(id, std::move(row)) : put(id, verdict));
  }
  update_flags(id);
  return {};
}

std::uint8_t Pipeline::byte(StepId id) const {
  DK_ASSERT(id < run_.progress().size());
  return static_cast<std::uint8_t>(run_.progress()[id]);
}

void Pipeline::set_byte(StepId id, unsigned value) {
  run_.mutable_progress()->at(id) = static_cast<char>(value);
}

StepPhase Pipeline::phase(StepId id) const {
  return static_cast<StepPhase>(byte(id) & kPhaseBits);
}

bool Pipeline::has(StepId id, StepFlag flag) const {
  return (byte(id) & static_cast<unsigned>(flag)) != 0;
}

StepId Pipeline::count(StepFlag flag) const {
  return static_cast<StepId>(std::ranges::count_if(run_.progress(), [flag](char one) {
    return (static_cast<std::uint8_t>(one) & static_cast<unsigned>(flag)) != 0;
  }));
}

void Pipeline::set(StepId id, StepFlag flag, bool is_set) {
  const auto bit = static_cast<unsigned>(flag);
  set_byte(id, is_set ? byte(id) | bit : byte(id) & ~bit);
}

store::PipelineStep Pipeline::empty_step(StepId id) const {
  store::PipelineStep row;
  row.set_job(graph()[id].job());
  row.set_uid(graph()[id].uid());
  if (phase(id) == StepPhase::LeftOut) row.set_outcome(RunSummary::NOT_NEEDED);
  return row;
}

Result<const store::PipelineStep*> Pipeline::load(StepId id) const {
  if (const auto known = steps_.find(id); known != steps_.end()) return &known->second;
  store::PipelineStep row = empty_step(id);
  if (!changed_.contains(id)) DK_TRY(read_into(*reader_, step_key(run_.root(), row.job()), &row));
  return &steps_.emplace(id, std::move(row)).first->second;
}

Result<store::PipelineStep> Pipeline::step(StepId id) const {
  DK_ASSIGN(const auto* row, load(id));
  return *row;
}

std::optional<StepId> Pipeline::first_failure() const {
  std::optional<StepId> blocked;
  for (StepId id = 0; id < graph().size(); ++id) {
    if (is_unsuccessful(phase(id)) && phase(id) != StepPhase::Blocked) return id;
    if (!blocked && phase(id) == StepPhase::Blocked) blocked = id;
  }
  return blocked;
}

// It may have run after the snapshot was taken, unless what blocks it outlasted the restore.
Result<bool> Pipeline::is_uncertain(StepId id) const {
  DK_ASSIGN(const auto* row, load(id));
  const auto cause = graph().find(row->blocked_by());
  if (phase(id) != StepPhase::Blocked || !row->has_finished_at() || !cause)
    return may_have_run(*row);
  DK_ASSIGN(const auto* above, load(*cause));
  return above->group() == 0 ||
         model::get_time(above->finished_at()) <= model::get_time(row->finished_at());
}

bool Pipeline::can_cancel() const {
  if (run_.stop() != store::PipelineRun::NOT_STOPPED) return false;
  for (StepId id = 0; id < graph().size(); ++id) {
    if (phase(id) <= StepPhase::Started && !graph().is_cleanup(id)) return true;
  }
  return false;
}

Result<std::set<StepId>> Pipeline::ignored_parents(StepId id) const {
  if (!graph().is_repeating(id)) return std::set<StepId>();
  DK_ASSIGN(const auto* row, load(id));
  return std::set<StepId>(row->ignored_parents().begin(), row->ignored_parents().end());
}

StepPhase Pipeline::judge_by_parent(StepId id, StepId parent) const {
  if (graph().is_finally(id))
    return has(parent, StepFlag::Settled) ? StepPhase::Triggered : StepPhase::Waiting;
  if (!has(parent, StepFlag::Done)) return StepPhase::Waiting;
  const bool follows_success = graph().follows(id, true);
  switch (phase(parent)) {
    case StepPhase::Succeeded:
    case StepPhase::LeftOut: return follows_success ? StepPhase::Triggered : StepPhase::NotNeeded;
    case StepPhase::Failed:
      return graph().follows(id, false) ? StepPhase::Triggered : StepPhase::Blocked;
    case StepPhase::Skipped:
    case StepPhase::Blocked: return follows_success ? StepPhase::Blocked : StepPhase::NotNeeded;
    default: return StepPhase::NotNeeded;
  }
}

// With `any` the most favorable parent decides, and otherwise the least favorable.
Result<Pipeline::Verdict> Pipeline::judge(StepId id) const {
  const PipelineGraph::Step& node = graph()[id];
  if (!node.needs_any() && !node.outside_parent().empty()) return Verdict{StepPhase::NotNeeded};
  if (run_.skips_unreachable() && graph().is_finally(id) && !graph().is_reachable(id))
    return Verdict{StepPhase::NotNeeded};
  DK_ASSIGN(const auto ignored, ignored_parents(id));
  const int direction = node.needs_any() && !graph().is_finally(id) ? 1 : -1;
  std::optional<Verdict> verdict;
  for (const StepId parent : node.parents()) {
    if (ignored.contains(parent)) continue;
    const StepPhase allowed = judge_by_parent(id, parent);
    if (verdict && verdict->phase == allowed) continue;
    if (!verdict || direction * (rank_of_verdict(allowed) - rank_of_verdict(verdict->phase)) > 0)
      verdict = Verdict{allowed, parent};
  }
  return verdict.value_or(Verdict());
}

Result<std::uint32_t> Pipeline::count_triggers(StepId id) const {
  if (!graph().is_repeating(id)) return 0;
  DK_ASSIGN(const auto ignored, ignored_parents(id));
  std::uint32_t successes = 0, failures = 0;
  for (const StepId parent : graph()[id].parents()) {
    if (ignored.contains(parent) || is_untriggered(phase(parent))) continue;
    if (graph().is_repeating(parent)) {
      DK_ASSIGN(const auto* row, load(parent));
      successes += row->succeeded_runs();
      failures += row->failed_runs();
    } else if (phase(parent) == StepPhase::Succeeded) {
      ++successes;
    } else if (phase(parent) == StepPhase::Failed) {
      ++failures;
    }
  }
  return (graph().follows(id, true) ? successes : 0) + (graph().follows(id, false) ? failures : 0);
}

Result<void> Pipeline::put(StepId id, store::PipelineStep step) {
  DK_ASSIGN(const auto* before, load(id));
  if (has_parts(id) && !has_only_runs_of_parts(step)) run_.clear_has_parts();
  run_.set_open_runs(run_.open_runs() - std::min(run_.open_runs(), before->open_runs()) +
                     step.open_runs());
  set_byte(id, (byte(id) & ~kPhaseBits) | static_cast<unsigned>(phase_of(step)));
  set(id, StepFlag::HasValues, !step.values().empty());
  steps_[id] = std::move(step);
  changed_[id] = true;
  return {};
}

Result<void> Pipeline::put(StepId id, const Verdict& verdict) {
  DK_ASSERT(verdict.phase == StepPhase::Blocked || verdict.phase == StepPhase::NotNeeded);
  store::PipelineStep row = empty_step(id);
  if (verdict.phase == StepPhase::NotNeeded) {
    row.set_outcome(RunSummary::NOT_NEEDED);
    if (!graph()[id].needs_any()) row.set_blocked_by(graph()[id].outside_parent());
  } else {
    DK_ASSIGN(const auto* parent, load(verdict.parent));
    row.set_outcome(RunSummary::BLOCKED);
    row.set_blocked_by(parent->blocked_by().empty() ? parent->job() : parent->blocked_by());
  }
  return put(id, std::move(row));
}

Result<void> Pipeline::skip(StepId id, store::LedgerRow::Reason reason) {
  DK_ASSERT(!is_open(phase(id)));
  store::PipelineStep row = skipped_step(graph()[id].job(), reason);
  row.set_uid(graph()[id].uid());
  row.set_never_started(!may_have_run(row));
  return put(id, std::move(row));
}

Result<void> Pipeline::doubt_block(StepId id, Instant now) {
  DK_ASSERT(phase(id) == StepPhase::Blocked);
  DK_ASSIGN(auto row, step(id));
  model::set_time(row.mutable_finished_at(), now);
  return put(id, std::move(row));
}

void Pipeline::reset(StepId id, StepPhase new_phase) {
  DK_ASSERT(!is_open(phase(id)));
  DK_ASSERT(is_untriggered(new_phase) || new_phase == StepPhase::LeftOut);
  set_byte(id, static_cast<unsigned>(new_phase));
  steps_.erase(id);
  changed_[id] = false;
}

Result<void> Pipeline::request(StepId id, store::PipelineStep done) {
  DK_ASSERT(done.open_runs() == 0);
  done.set_job(graph()[id].job());
  done.set_uid(graph()[id].uid());
  done.clear_outcome();
  done.clear_is_replaced();
  reset(id, StepPhase::Waiting);
  DK_TRY(put(id, std::move(done)));
  set_byte(id, (byte(id) & ~kPhaseBits) | static_cast<unsigned>(StepPhase::Requested));
  return {};
}

void Pipeline::update_flags(StepId id) {
  const auto all_parents_are = [this, id](StepFlag flag) {
    return std::ranges::all_of(graph()[id].parents(),
                               [this, flag](StepId parent) { return has(parent, flag); });
  };
  // A part can wait for the values of a step above its parent.
  const StepFlag last = has_parts(id) ? StepFlag::Settled : StepFlag::Done;
  const bool is_done =
      phase(id) > StepPhase::Started &&
      (has(id, StepFlag::Done) || !graph().is_repeating(id) || all_parents_are(last));
  set(id, StepFlag::Done, is_done);
  set(id, StepFlag::Settled, is_done && all_parents_are(StepFlag::Settled));
}

Result<void> Pipeline::write(store::Batch& batch) {
  if (run_.graph_id() == 0) {
    DK_ASSIGN(const std::uint64_t id, reserve_graph_id(batch));
    run_.set_graph_id(id);
    batch.put(graph_key(run_.root().uid(), run_.graph_id()), to_row_bytes(graph().row()));
  }
  for (const auto& [id, has_row] : std::exchange(changed_, {})) {
    const std::string key = step_key(run_.root(), graph()[id].job());
    has_row ? batch.put(key, to_row_bytes(steps_.at(id))) : batch.erase(key);
  }
  batch.put(pipeline_key(run_.root()), to_row_bytes(run_));
  return {};
}

}  // namespace dkron::state
