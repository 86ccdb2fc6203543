// Closing entries, and ending the attention that their jobs need because of them.
#include <algorithm>
#include <deque>
#include <string>

#include "core/state/history/run_index.h"
#include "core/state/owed/rules.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/pipelines/rules.h"
#include "core/state/reasons.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/runs/scheduled_time.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

bool shows_failure(const store::JobState& job) {
  return !job.status().empty() && job.status() != "success" &&
         job.status_group() != job.settled_run();
}

bool stands_for(const OwedEntry& entry, std::int64_t time) {
  if (time == 0) return false;
  if (entry.kind() == OwedEntry::TIMES) return times_within(entry, time, time).has_value();
  return time <= entry.last() && (entry.kind() == OwedEntry::LATEST || time >= entry.first());
}

// Whether the run that gave the root its status was one for the entry.
Result<bool> has_status_of(const OwedList& list, const OwedEntry& entry) {
  const std::int64_t group = list.job().state.status_group();
  if (group == entry.run() || group == entry.pipeline_run()) return group != 0;
  DK_ASSIGN(const auto attempts, read_attempts(list.reader(), list.uid(), group));
  if (attempts.empty()) return false;
  const store::Execution& run = attempts.front();
  return (entry.pipeline_run() != 0 && run.root_group() == entry.pipeline_run()) ||
         stands_for(entry, index_time(scheduled_time_of(run)));
}

// What a step shows because of one scheduled time.
struct ShownTroubles {
  bool is_failing = false;
  bool is_blocked = false;
  Instant missed_until{};
};

void settle_troubles(Txn& txn, const ShownTroubles& shown, FoundJob* job) {
  store::JobState& state = job->state;
  const Instant missed = model::get_time(state.last_missed());
  const bool has_missed =
      missed > model::get_time(state.last_success()) && missed <= shown.missed_until;
  if (!shown.is_failing && !shown.is_blocked && !has_missed) return;
  if (shown.is_failing) state.set_settled_run(state.status_group());
  if (shown.is_blocked) state.clear_blocked_by();
  if (has_missed) *state.mutable_settled_missed() = state.last_missed();
  txn.put_state(job->definition, &state);
}

Result<void> settle_step(Txn& txn, const store::PipelineRun& run, const store::PipelineStep& step) {
  DK_ASSIGN(auto job, txn.find_job(step.uid()));
  if (!job) return {};
  const store::JobState& state = job->state;
  const bool is_failing =
      shows_failure(state) && state.status_group() <= std::max(step.group(), run.root().group());
  settle_troubles(
      txn,
      {is_failing, state.blocked_run() == run.root().group(), model::get_time(run.finished_at())},
      &*job);
  return {};
}

Result<ShownTroubles> find_earlier_troubles(const OwedList& list, const OwedEntry& entry,
                                            const store::JobState& step) {
  const auto is_of_entry = [&entry](const store::Time& time) {
    return stands_for(entry, index_time(model::get_time(time)));
  };
  ShownTroubles shown;
  if (shows_failure(step)) {
    DK_ASSIGN(const auto attempts, read_attempts(list.reader(), step.uid(), step.status_group()));
    shown.is_failing = !attempts.empty() && attempts.front().root_uid() == list.uid() &&
                       is_of_entry(attempts.front().step().scheduled_at());
  }
  if (!step.blocked_by().empty()) {
    DK_ASSIGN(const auto run,
              find_pipeline(list.reader(), pipeline_root(list.uid(), step.blocked_run())));
    shown.is_blocked = run && run->superseded_by() != 0 && is_of_entry(run->scheduled_at());
  }
  // A skip does not record its scheduled time, so it may belong to any other entry.
  if (list.job().state.owed().entries() == 0 &&
      index_time(model::get_time(step.last_missed())) >= entry.first())
    shown.missed_until = Instant::from_unix_nanos(entry.pipeline_run());
  return shown;
}

// A backfill does not change the status of its jobs, and a mark changes only that of its own run.
// So a step can still show how it ended in a pipeline run that the entry's has taken over from.
Result<void> settle_earlier_runs(OwedList& list, const OwedEntry& entry) {
  DK_ASSIGN(const auto pipeline,
            Pipeline::find(list.reader(), pipeline_root(list.uid(), entry.pipeline_run())));
  if (!pipeline || (!pipeline->run().is_backfill() && !pipeline->run().is_manual())) return {};
  for (StepId id = kRootStep + 1; id < pipeline->graph().size(); ++id) {
    if (pipeline->phase(id) < StepPhase::Succeeded) continue;
    DK_ASSIGN(auto job, list.txn().find_job(pipeline->graph()[id].job()));
    if (!job || job->state.uid() == list.uid()) continue;
    DK_ASSIGN(const auto shown, find_earlier_troubles(list, entry, job->state));
    settle_troubles(list.txn(), shown, &*job);
  }
  return {};
}

// An entry that counts its times names at most the last of their pipeline runs.
Result<void> settle_counted_pipelines(OwedList& list, const OwedEntry& entry) {
  DK_ASSIGN(auto runs, list_messages<store::PipelineRun>(list.reader(), pipelines_of(list.uid())));
  for (store::PipelineRun& run : runs) {
    const std::int64_t id = run.root().group();
    if (run.failed_step().empty() || run.is_owed() || run.is_dismissed() ||
        id == entry.pipeline_run() ||
        !stands_for(entry, index_time(model::get_time(run.scheduled_at()))))
      continue;
    run.set_is_dismissed(true);
    list.txn().put(pipeline_key(run.root()), run);
    if (id == list.job().state.pipelines().failed_run())
      DK_TRY(settle_pipeline(list, id, OwedEnd::Dismissed));
  }
  return {};
}

// The jobs that block_below_missed_time() has marked.
Result<void> unblock_below_root(OwedList& list, const OwedEntry& entry) {
  const store::JobState& root = list.job().state;
  std::deque<std::string> names(root.dependent_jobs().begin(), root.dependent_jobs().end());
  for (; !names.empty(); names.pop_front()) {
    DK_ASSIGN(auto job, list.txn().find_job(names.front()));
    if (!job || job->state.uid() == list.uid() || job->state.blocked_by() != root.name() ||
        !stands_for(entry, job->state.blocked_run()))
      continue;
    job->state.clear_blocked_by();
    list.txn().put_state(job->definition, &job->state);
    names.insert(names.end(), job->state.dependent_jobs().begin(),
                 job->state.dependent_jobs().end());
  }
  return {};
}

}  // namespace

Result<std::int64_t> find_failed_time(const store::Reader& reader, const store::JobState& job) {
  if (!shows_failure(job)) return 0;
  DK_ASSIGN(const auto attempts, read_attempts(reader, job.uid(), job.status_group()));
  return attempts.empty() ? 0 : index_time(scheduled_time_of(attempts.front()));
}

Result<void> settle_pipeline(OwedList& list, std::int64_t id, OwedEnd end) {
  DK_ASSIGN(auto pipeline, Pipeline::find(list.reader(), pipeline_root(list.uid(), id)));
  if (!pipeline || is_running(pipeline->run()) || has_succeeded(pipeline->run())) return {};
  const store::PipelineRun& run = pipeline->run();
  // A run that is left with only disabled steps keeps the attention that it has without an entry.
  if (end != OwedEnd::Dismissed && run.superseded_by() == 0) return {};
  for (StepId step = kRootStep + 1; step < pipeline->graph().size(); ++step) {
    if (!is_unsuccessful(pipeline->phase(step))) continue;
    DK_ASSIGN(const auto row, pipeline->step(step));
    if (row.uid() != list.uid()) DK_TRY(settle_step(list.txn(), run, row));
  }
  if (end == OwedEnd::Dismissed) {
    pipeline->run().set_is_dismissed(true);
    DK_TRY(pipeline->write(list.txn().batch()));
  }
  if (list.job().state.pipelines().failed_run() != id) return {};
  return find_failed_run(list.reader(), list.uid(), list.edit_state().mutable_pipelines());
}

Result<void> settle_attention(OwedList& list, const OwedEntry& entry, OwedEnd end) {
  const store::JobState& state = list.job().state;
  if (shows_failure(state)) {
    DK_ASSIGN(const bool is_settled, has_status_of(list, entry));
    if (is_settled && end == OwedEnd::Finished) list.edit_state().set_status("success");
    if (is_settled && end != OwedEnd::Finished)
      list.edit_state().set_settled_run(state.status_group());
  }
  const Instant missed = model::get_time(state.last_missed());
  if (missed > model::get_time(state.last_success()) && stands_for(entry, index_time(missed)))
    *list.edit_state().mutable_settled_missed() = state.last_missed();
  if (entry.kind() >= OwedEntry::LATEST && state.pipelines().failed_run() != 0)
    DK_TRY(settle_counted_pipelines(list, entry));
  if (entry.pipeline_run() != 0) {
    DK_TRY(settle_pipeline(list, entry.pipeline_run(), end));
    DK_TRY(settle_earlier_runs(list, entry));
  }
  const bool may_block =
      has_trait(entry.reason(), kBlocksSteps) || entry.kind() >= OwedEntry::LATEST;
  return may_block ? unblock_below_root(list, entry) : Result<void>();
}

Result<void> close_owed_time(OwedList& list, std::int64_t time, OwedEnd end) {
  DK_ASSIGN(const auto own, list.take(OwedEntry::TIMES, time, time));
  for (const OwedEntry& entry : own) DK_TRY(settle_attention(list, entry, end));
  const std::int64_t first = must_each_succeed(list.job().definition) ? time : 0;
  DK_ASSIGN(const auto latest, list.take(OwedEntry::LATEST, first, time));
  for (const OwedEntry& entry : latest) DK_TRY(settle_attention(list, entry, end));
  return {};
}

}  // namespace dkron::state
