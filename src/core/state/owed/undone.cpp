#include "core/state/owed/undone.h"

#include <algorithm>
#include <set>
#include <utility>

#include "backfill.pb.h"
#include "core/state/history/run_index.h"
#include "core/state/pipelines/root_backfill.h"
#include "core/state/pipelines/turned_off.h"
#include "core/state/reasons.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/run_history.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "domain/model/run_limit.h"

namespace dkron::state {
namespace {

using store::LedgerRow;
using store::RunSummary;

OwedEntry entry_at(std::int64_t time) {
  OwedEntry entry;
  entry.set_first(time);
  entry.set_last(time);
  entry.set_count(1);
  return entry;
}

// The entry keeps it, because the executions are trimmed long before the time may be finished.
void keep_failed_attempt(const std::vector<store::Execution>& attempts, OwedEntry* entry) {
  const auto last = std::ranges::max_element(attempts, {}, [](const store::Execution& one) {
    return std::tuple(!one.success(), !one.has_retry(), model::get_time(one.finished_at()));
  });
  if (last == attempts.end() || last->success()) return;
  store::Execution& kept = *entry->mutable_attempt() = *last;
  kept.clear_inputs();
  kept.clear_step();
  kept.clear_short_output();
}

// For a blocked step. It stays blocked by a step that is marked as done if it cannot start itself.
Result<bool> is_unwanted_step(const Pipeline& pipeline, StepId id,
                              const std::set<std::string>& turned_off) {
  const PipelineGraph& graph = pipeline.graph();
  const auto is_off = [&](StepId parent) { return turned_off.contains(graph[parent].job()); };
  if (graph[id].needs_any() ? std::ranges::all_of(graph[id].parents(), is_off)
                            : std::ranges::any_of(graph[id].parents(), is_off))
    return true;
  return is_job_turned_off(pipeline, id);
}

Result<void> name_undone_step(const Pipeline& pipeline, StepId id, OwedEntry* entry) {
  DK_ASSIGN(const auto step, pipeline.step(id));
  entry->set_step(step.job());
  entry->set_run(step.group());
  const StepPhase phase = pipeline.phase(id);
  entry->set_reason(phase == StepPhase::Blocked ? LedgerRow::BLOCKED : step.reason());
  DK_ASSIGN(const auto attempts, read_attempts(pipeline.reader(), step.uid(), step.group()));
  keep_failed_attempt(attempts, entry);
  if (entry->attempt().found_no_node() && entry->reason() == LedgerRow::NONE)
    entry->set_reason(LedgerRow::NO_TARGET);
  // max_run_time cancels a run too, but that is a failure.
  const bool is_stopped = step.outcome() == RunSummary::CANCELED &&
                          !entry->attempt().canceled_by().starts_with(model::kRunLimitText);
  if (is_stopped || phase == StepPhase::Replaced || is_cancellation(step.reason())) {
    entry->set_cause(OwedEntry::CANCELED);
  } else {
    entry->set_cause(phase == StepPhase::Failed ? OwedEntry::FAILED : OwedEntry::MISSED);
  }
  return {};
}

// With `looks_back`, also the failures before that which the job shows, since its last success.
Result<void> add_failed_runs(const store::Reader& reader, const store::JobState& job,
                             bool looks_back, std::vector<OwedEntry>* entries) {
  if (job.status().empty() || job.status() == "success" || job.status_group() == job.settled_run())
    return {};
  std::set<std::int64_t> groups{job.status_group()};
  if (looks_back) {
    DK_ASSIGN(const auto runs,
              list_runs(reader, job.uid(), index_time(model::get_time(job.last_success()))));
    for (const RunRecord& run : runs) {
      if (run.work == Work::Started && !run.is_in_progress() && run.outcome != RunSummary::SUCCESS)
        groups.insert(run.group);
    }
  }
  for (const std::int64_t group : groups) {
    DK_ASSIGN(const auto run, find_plain_run(reader, job.uid(), group));
    if (!run || !is_scheduled(*run)) continue;
    DK_ASSIGN(auto entry, undone_run(reader, *run));
    // A backfill does not change the job's status.
    const auto key = store::keys::backfilled(job.uid(), model::get_time(run->scheduled_at()));
    DK_ASSIGN(const auto backfilled, read_message<store::BackfilledRun>(reader, key));
    if (backfilled.result() != "success") entries->push_back(std::move(entry));
  }
  return {};
}

// The same for the regular pipeline runs of a root.
Result<void> add_failed_pipelines(const store::Reader& reader, const store::JobState& job,
                                  bool looks_back, std::vector<OwedEntry>* entries) {
  if (job.pipelines().failed_run() == 0) return {};
  std::set<std::int64_t> ids;
  const auto add = [&ids](std::string_view, const store::PipelineRun& run) {
    if (run.is_backfill() || run.graph_id() == 0) return true;
    if (has_succeeded(run) && run.revision() == 0) ids.clear();
    if (run.has_scheduled_at() && !run.failed_step().empty() && run.superseded_by() == 0 &&
        !run.is_dismissed())
      ids.insert(run.root().group());
    return true;
  };
  if (looks_back) DK_TRY(scan_prefix<store::PipelineRun>(reader, pipelines_of(job.uid()), add));
  ids.insert(job.pipelines().failed_run());
  for (const std::int64_t id : ids) {
    DK_ASSIGN(const auto pipeline, Pipeline::find(reader, pipeline_root(job.uid(), id)));
    if (!pipeline || is_running(pipeline->run()) || pipeline->run().is_manual()) continue;
    DK_ASSIGN(auto entry, undone_pipeline(*pipeline));
    if (!entry) continue;
    // Only the step's present state says whether a user or its failure limit had disabled it. Every
    // new leader looks, so a step that was enabled since must not become owed.
    if (entry->reason() == LedgerRow::DISABLED) {
      DK_ASSIGN(const auto step, find_job_rows(reader, entry->step()));
      if (id != job.pipelines().failed_run() || !step || !step->definition.disabled()) continue;
    }
    entries->push_back(std::move(*entry));
  }
  return {};
}

}  // namespace

OwedEntry undone_times(const LedgerRow& row) {
  OwedEntry entry = entry_at(index_time(model::get_time(row.last())));
  entry.set_first(std::min(entry.last(), index_time(model::get_time(row.first()))));
  if (entry.first() < entry.last()) {
    entry.set_count(std::max(row.count(), 1U));
    entry.set_count_is_minimum(row.count_is_minimum());
    const bool is_pair = row.count() == 2 && !row.count_is_minimum();
    entry.set_kind(is_pair ? OwedEntry::TIMES : OwedEntry::UNLISTED);
    if (is_pair) entry.set_interval_ns(entry.last() - entry.first());
  }
  entry.set_cause(is_cancellation(row.reason()) ? OwedEntry::CANCELED : OwedEntry::MISSED);
  entry.set_reason(row.reason());
  entry.set_blocked_by_job(row.blocked_by_job());
  entry.set_is_lost(may_have_run(row.reason()));
  *entry.mutable_changed_at() = row.recorded_at();
  return entry;
}

std::int64_t manual_entry_time(const store::PipelineRun& run) {
  return index_time(
      Instant::from_unix_nanos(run.manual_work() != 0 ? run.manual_work() : run.root().group()));
}

Result<OwedEntry> undone_run(const store::Reader& reader, const store::OpenGroup& run) {
  DK_ASSERT(run.has_scheduled_at() || run.manual_work() != 0);
  const Instant time = run.has_scheduled_at() ? model::get_time(run.scheduled_at())
                                              : Instant::from_unix_nanos(run.manual_work());
  OwedEntry entry = entry_at(index_time(time));
  if (!run.has_scheduled_at()) entry.set_kind(OwedEntry::MANUAL);
  DK_ASSIGN(const auto attempts, read_attempts(reader, run.uid(), run.group()));
  if (!attempts.empty()) entry.set_run(run.group());
  keep_failed_attempt(attempts, &entry);
  if (run.has_inputs()) *entry.mutable_inputs() = run.inputs();
  if (run.is_replaced() || is_canceled_by_user(run)) entry.set_cause(OwedEntry::CANCELED);
  entry.set_is_lost(run.lost_attempts() > 0 ||
                    std::ranges::any_of(attempts, &store::Execution::lost));
  entry.set_is_partial(std::ranges::any_of(run.targets(), &store::Target::success));
  if (!is_scheduled(run) || !is_unstarted(run)) return entry;
  // The ledger says why it found no node, or got no slot.
  DK_ASSIGN(const auto row, read_message<LedgerRow>(reader, store::keys::ledger(run.uid(), time)));
  if (row.group() != 0 || row.reason() == LedgerRow::NONE) return entry;
  entry.set_cause(OwedEntry::MISSED);
  entry.set_reason(row.reason());
  entry.set_is_lost(may_have_run(row.reason()));
  return entry;
}

Result<std::optional<OwedEntry>> undone_pipeline(const Pipeline& pipeline,
                                                 const std::string& owed_step) {
  const store::PipelineRun& run = pipeline.run();
  OwedEntry entry =
      entry_at(run.has_scheduled_at() ? index_time(model::get_time(run.scheduled_at()))
                                      : manual_entry_time(run));
  DK_ASSIGN(const RootBackfill backfill, find_root_backfill(pipeline));
  entry.set_is_lost(backfill == RootBackfill::Lost);
  std::set<std::string> turned_off;
  std::optional<StepId> first;
  std::optional<StepId> first_blocked;
  for (StepId id = 0; id < pipeline.graph().size(); ++id) {
    if (!is_unsuccessful(pipeline.phase(id))) continue;
    DK_ASSIGN(const auto step, pipeline.step(id));
    DK_ASSIGN(bool is_off, is_step_turned_off(pipeline, id));
    if (step.job() == owed_step && step.reason() == LedgerRow::DISABLED) is_off = false;
    const bool is_blocked = pipeline.phase(id) == StepPhase::Blocked;
    if (is_blocked && !first && !first_blocked) {
      DK_ASSIGN(is_off, is_unwanted_step(pipeline, id, turned_off));
    }
    if (is_off || (is_blocked && turned_off.contains(step.blocked_by()))) {
      turned_off.insert(step.job());
      continue;
    }
    std::optional<StepId>& named = is_blocked ? first_blocked : first;
    if (!named) named = id;
    DK_ASSIGN(const bool is_unknown, pipeline.is_uncertain(id));
    if (is_unknown) entry.set_is_lost(true);
    if (step.outcome() == RunSummary::PARTIALLY_FAILED) {
      // Each step keeps its own nodes. The entry only has to tell whether all of them do.
      if (!entry.is_partial() || step.done_nodes().empty()) entry.clear_done_nodes();
      if (!entry.is_partial() && !step.done_nodes().empty())
        entry.add_done_nodes(step.done_nodes(0));
      entry.set_is_partial(true);
    }
    if (id != kRootStep && step.reason() == LedgerRow::HELD) entry.set_is_separate(true);
  }
  if (!first) first = first_blocked;
  if (!first) return std::nullopt;
  if (!run.has_scheduled_at()) entry.set_kind(OwedEntry::MANUAL);
  entry.set_pipeline_run(run.root().group());
  entry.set_steps(pipeline.graph().size());
  *entry.mutable_changed_at() = run.finished_at();
  DK_TRY(name_undone_step(pipeline, *first, &entry));
  if (run.manual_work() == run.root().group() && entry.cause() != OwedEntry::CANCELED)
    entry.set_is_separate(true);
  return std::optional(std::move(entry));
}

Result<void> take_values_of_root_success(const store::Reader& reader, const store::PipelineRun& run,
                                         store::PipelineStep* root) {
  if (!run.has_scheduled_at()) return {};
  const std::int64_t time = index_time(model::get_time(run.scheduled_at()));
  DK_ASSIGN(const auto entry, find_owed_time(reader, run.root().uid(), time));
  if (entry && entry->root_success().run() > root->group())
    *root->mutable_values() = entry->root_success().values();
  return {};
}

Result<std::optional<store::OpenGroup>> find_plain_run(const store::Reader& reader,
                                                       std::uint64_t uid, std::int64_t group) {
  DK_ASSIGN(const auto attempts, read_attempts(reader, uid, group));
  if (attempts.empty()) return std::nullopt;
  const store::Execution& first = attempts.front();
  if (first.root_uid() != 0 || first.root_group() != 0) return std::nullopt;
  store::OpenGroup run = finished_run_of(attempts);
  run.set_uid(uid);
  run.set_group(group);
  run.set_manual_work(first.manual_work());
  if (first.has_scheduled_at()) *run.mutable_scheduled_at() = first.scheduled_at();
  if (first.has_inputs()) *run.mutable_inputs() = first.inputs();
  if (!first.has_scheduled_at() || !first.repeats().empty()) run.set_kind(store::OpenGroup::MANUAL);
  if (first.is_backfill()) run.set_kind(store::OpenGroup::BACKFILL);
  return std::optional(std::move(run));
}

Result<bool> has_lost_history_since(const store::Reader& reader, Instant time) {
  DK_ASSIGN(const Instant end, find_lost_history_end(reader));
  return time <= end;
}

Result<std::vector<OwedEntry>> undone_by_attention(const store::Reader& reader,
                                                   const store::JobState& job) {
  std::vector<OwedEntry> entries;
  const Instant settled =
      std::max(model::get_time(job.last_success()), model::get_time(job.settled_missed()));
  if (model::get_time(job.last_missed()) > settled) {
    DK_TRY(scan_prefix<LedgerRow>(reader, store::keys::ledger_of(job.uid()),
                                  [&](std::string_view, const LedgerRow& row) {
                                    if (model::get_time(row.last()) <= settled) return false;
                                    if (row.group() == 0 && has_trait(row.reason(), kMarksJob))
                                      entries.push_back(undone_times(row));
                                    return true;
                                  }));
  }
  // The job shows only its latest failure. A user may have decided about the earlier ones.
  DK_ASSIGN(const auto closures,
            read_message<store::OwedClosures>(reader, owed_closures_key(job.uid())));
  DK_TRY(add_failed_runs(reader, job, closures.list().empty(), &entries));
  DK_TRY(add_failed_pipelines(reader, job, closures.list().empty(), &entries));
  DK_ASSIGN(const auto notes, read_ledger_notes(reader, job.uid()));
  std::erase_if(entries, [&](const OwedEntry& entry) {
    const Instant last = Instant::from_unix_nanos(entry.last());
    return was_closed(closures, entry.first(), entry.last()) ||
           find_dismissal(notes, last, last) != nullptr;
  });
  for (OwedEntry& entry : entries) {
    const Instant undone_at =
        std::max(Instant::from_unix_nanos(entry.first()), model::get_time(entry.changed_at()));
    DK_ASSIGN(const bool is_stale, has_lost_history_since(reader, undone_at));
    entry.set_is_stale(is_stale);
  }
  // Of two entries for one time the first counts, and that of a run says more.
  std::ranges::stable_sort(entries, {}, [](const OwedEntry& entry) {
    return std::pair(entry.last(), entry.run() == 0 && entry.pipeline_run() == 0);
  });
  return entries;
}

}  // namespace dkron::state
