// A success ends the attention for an earlier failure of the same time, also if that is not owed.
#include <algorithm>

#include "core/state/history/run_index.h"
#include "core/state/owed/rules.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/runs/run_outcome.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

// Whether each unsuccessful step of `replay` has run in `later` since, or was not needed there.
Result<bool> has_redone_failures(const Pipeline& later, const Pipeline& replay) {
  DK_ASSERT(has_succeeded(later.run()));
  for (StepId id = 0; id < replay.graph().size(); ++id) {
    if (!is_unsuccessful(replay.phase(id))) continue;
    const auto same = later.graph().find(replay.graph()[id].job());
    if (!same) return false;
    if (later.phase(*same) == StepPhase::NotNeeded) continue;
    DK_ASSIGN(const auto failed, replay.step(id));
    DK_ASSIGN(const auto redone, later.step(*same));
    if (redone.group() < std::max(failed.group(), replay.run().root().group())) return false;
  }
  return true;
}

// `id` is the step whose replay may have begun a run.
Result<void> take_over_from_replay(Txn& txn, const Pipeline& later, StepId id) {
  DK_ASSIGN(auto run, find_pipeline_at(txn.batch(), later.graph()[id].uid(),
                                       model::get_time(later.run().scheduled_at())));
  if (!run || run->failed_step().empty() || is_running(*run) || run->superseded_by() != 0)
    return {};
  DK_ASSIGN(const auto replay, Pipeline::read(txn.batch(), *run));
  DK_ASSIGN(const bool is_outdated, has_redone_failures(later, replay));
  DK_ASSIGN(auto list, OwedList::open(txn, run->root().uid()));
  if (!is_outdated || !list) return {};
  run->set_superseded_by(later.run().root().group());
  txn.put(pipeline_key(run->root()), *run);
  DK_TRY(settle_pipeline(*list, run->root().group(), OwedEnd::Succeeded));
  return list->save();
}

}  // namespace

Result<void> settle_backfilled_failure(Txn& txn, const EndedRun& ended) {
  const store::OpenGroup& run = ended.run;
  if (run.kind() != store::OpenGroup::BACKFILL || outcome_of(run) != store::RunSummary::SUCCESS ||
      run.group() < ended.state.status_group())
    return {};
  const std::int64_t time = index_time(model::get_time(run.scheduled_at()));
  DK_ASSIGN(const std::int64_t failed, find_failed_time(txn.batch(), ended.state));
  if (failed == 0 || failed != time) return {};
  // The failure of a time that the job owes is settled with its entry.
  DK_ASSIGN(const auto entry, find_owed_time(txn.batch(), ended.state.uid(), time));
  if (entry) return {};
  return OwedList::edit_later(txn, ended.state.uid(),
                              [shown = ended.state.status_group()](OwedList& list) -> Result<void> {
                                list.edit_state().set_settled_run(shown);
                                return {};
                              });
}

Result<void> settle_outdated_replays(Txn& txn, const store::PipelineRun& run) {
  // A regular run is the first of its time, and reads nothing for this.
  if (!run.has_scheduled_at() || (!run.is_backfill() && !run.is_manual() && run.revision() == 0))
    return {};
  const auto settle = [root = run.root()](OwedList& list) -> Result<void> {
    DK_ASSIGN(const auto pipeline, Pipeline::find(list.reader(), root));
    if (!pipeline || !has_succeeded(pipeline->run())) return {};
    for (StepId id = kRootStep + 1; id < pipeline->graph().size(); ++id) {
      if (!pipeline->graph().children(id).empty())
        DK_TRY(take_over_from_replay(list.txn(), *pipeline, id));
    }
    return {};
  };
  return OwedList::edit_later(txn, run.root().uid(), settle);
}

}  // namespace dkron::state
