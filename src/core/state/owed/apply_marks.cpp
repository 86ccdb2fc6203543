// Marking owed times as done with all of their steps. Nothing starts.
#include <utility>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/deadlines/rules.h"
#include "core/state/history/run_index.h"
#include "core/state/needs/rules.h"
#include "core/state/owed/finish_plan.h"
#include "core/state/owed/rules.h"
#include "core/state/pipelines/rules.h"
#include "domain/model/rows.h"
#include "domain/model/user_reason.h"

namespace dkron::state {
namespace {

// The jobs that would run for a time of the entry if all of them succeeded.
Result<std::vector<std::uint64_t>> list_jobs_of(Txn& txn, const store::JobState& root,
                                                const OwedEntry& entry) {
  if (root.dependent_jobs().empty() || entry.is_root_only()) return std::vector{root.uid()};
  DK_ASSIGN(const auto graph, read_current_graph(txn.batch(), root.name()));
  Pipeline pipeline(txn.batch(), {}, graph);
  std::vector<std::uint64_t> uids;
  for (StepId id = 0; id < graph->size(); ++id) {
    DK_ASSIGN(const auto verdict, pipeline.judge(id));
    const bool is_needed = verdict.phase == StepPhase::Triggered && graph->is_reachable(id);
    store::PipelineStep step;
    step.set_outcome(is_needed ? store::RunSummary::SUCCESS : store::RunSummary::NOT_NEEDED);
    DK_TRY(pipeline.put(id, std::move(step)));
    pipeline.update_flags(id);
    if (is_needed) uids.push_back((*graph)[id].uid());
  }
  return uids;
}

Result<void> mark_times_without_run(Txn& txn, const store::JobState& root, const OwedEntry& entry,
                                    Instant now) {
  DK_ASSIGN(const auto uids, list_jobs_of(txn, root, entry));
  const store::Root mark = pipeline_root(root.uid(), index_time(now));
  Instant time = Instant::from_unix_nanos(time_to_finish(entry));
  for (std::uint64_t left = count_times_to_finish(entry); left > 0; --left) {
    // A time that has succeeded as a whole before keeps its pipeline run.
    DK_ASSIGN(const auto whole, find_pipeline_at(txn.batch(), root.uid(), time));
    store::PipelineTime claim;
    claim.set_group(mark.group());
    claim.set_is_claimed(true);
    if (!whole) txn.put(pipeline_time_key(root.uid(), time), claim);
    for (const std::uint64_t uid : uids) {
      DK_TRY(record_needed_mark(txn, uid, mark, time, now));
      DK_TRY(note_marked_deadline(txn, uid, time, now));
    }
    time = time + Duration(entry.interval_ns());
  }
  return {};
}

Result<void> mark_steps_of(Txn& txn, const store::ChangeOwedCommand& command,
                           const OwedEntry& entry) {
  DK_ASSIGN(auto pipeline,
            Pipeline::find(txn.batch(), pipeline_root(command.uid(), entry.pipeline_run())));
  if (!pipeline) return {};
  const Instant now = model::get_time(command.now());
  DK_ASSIGN(const auto uids, mark_all_steps(txn, command.by(), command.reason(), now, &*pipeline));
  const store::PipelineRun& run = pipeline->run();
  for (const std::uint64_t uid : uids)
    DK_TRY(record_needed_mark(txn, uid, run.root(), model::get_time(run.scheduled_at()), now));
  return {};
}

}  // namespace

Result<void> prepare_mark_owed(const PrepareContext& context, store::ChangeOwedCommand* command) {
  if (command->ranges_size() > kOwedRangesLimit) return invalid("the request has too many ranges");
  DK_TRY(model::check_required_reason("a mark", command->reason()));
  model::set_time(command->mutable_now(), context.now);
  command->set_by(context.by.empty() ? "unknown" : context.by);
  return {};
}

Result<Outcome> apply_mark_owed(Txn& txn, const store::ChangeOwedCommand& command) {
  if (command.action() != store::ChangeOwedCommand::MARK)
    return refuse(ErrorCode::InvalidArgument, "the request is not a mark");
  DK_ASSIGN(auto list, OwedList::open(txn, command.uid()));
  if (!list) return refuse(ErrorCode::NotFound, "the job was deleted");
  DK_ASSIGN(const auto running, TimesInProgress::read(txn.batch(), list->job().state));
  DK_ASSIGN(auto selected, take_selected(*list, command));
  std::vector<OwedEntry> entries;
  store::OwedAnswer answer;
  for (OwedEntry& entry : selected) {
    DK_ASSIGN(const bool is_in_progress, running.has(entry));
    if (is_in_progress) {
      DK_TRY(list->put(entry));
      continue;
    }
    answer.set_times(answer.times() + count_times_to_finish(entry));
    entries.push_back(std::move(entry));
  }
  if (answer.times() > kMarkedTimesLimit)
    return refuse(ErrorCode::InvalidArgument, "further times have become owed; try again");
  DK_TRY(list->save());
  if (entries.empty()) return accept(answer);
  const Instant now = model::get_time(command.now());
  // The root's old claims go, as with any other mark.
  DK_TRY(forget_old_claims(txn, command.uid(), Instant::from_unix_nanos(entries.front().first())));
  for (const OwedEntry& entry : entries) {
    if (entry.pipeline_run() != 0) {
      DK_TRY(mark_steps_of(txn, command, entry));
    } else if (entry.kind() != OwedEntry::MANUAL) {
      DK_TRY(mark_times_without_run(txn, list->job().state, entry, now));
    }
  }
  DK_TRY(record_decision(txn, command, entries));
  DK_TRY(OwedList::edit_later(txn, command.uid(), [entries](OwedList& later) -> Result<void> {
    for (const OwedEntry& entry : entries)
      DK_TRY(settle_attention(later, entry, OwedEnd::Finished));
    return {};
  }));
  return accept(answer);
}

}  // namespace dkron::state
