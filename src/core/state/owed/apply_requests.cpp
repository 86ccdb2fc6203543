// What users ask of the list: finishing, dismissing, and marking a time as done.
#include <algorithm>
#include <ranges>
#include <utility>

#include "core/state/backfill/backfill_plan.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/backfill/rules.h"
#include "core/state/deadlines/rules.h"
#include "core/state/definitions/job_facts.h"
#include "core/state/history/run_index.h"
#include "core/state/owed/finish_plan.h"
#include "core/state/owed/rules.h"
#include "core/state/pipelines/rules.h"
#include "core/state/reasons.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/run_history.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "domain/model/user_reason.h"
#include "domain/model/values.h"

namespace dkron::state {
namespace {

using store::ChangeOwedCommand;

Outcome accept_owed(std::uint64_t times) {
  store::OwedAnswer answer;
  answer.set_times(times);
  return accept(answer);
}

template <class Command>
Result<void> record_closure(Txn& txn, const Command& command,
                            store::OwedClosures::Closure closure) {
  closure.set_by(command.by());
  closure.set_reason(command.reason());
  *closure.mutable_at() = command.now();
  DK_ASSIGN(auto closures, txn.read<store::OwedClosures>(owed_closures_key(command.uid())));
  *closures.add_list() = std::move(closure);
  closures.mutable_list()->DeleteSubrange(0,
                                          std::max(closures.list_size() - kOwedClosuresLimit, 0));
  int ranges = 0;
  for (auto& kept : *closures.mutable_list() | std::views::reverse) {
    ranges += kept.ranges_size();
    if (ranges > kClosedRangesLimit) kept.clear_ranges();
  }
  txn.put(owed_closures_key(command.uid()), closures);
  return {};
}

Result<void> record_owed_mark(Txn& txn, const store::MarkTimeCommand& command) {
  store::OwedClosures::Closure closure;
  closure.set_is_mark(true);
  closure.set_first(command.time());
  closure.set_last(command.time());
  closure.set_count(1);
  return record_closure(txn, command, std::move(closure));
}

// The ledger and a catch-up then know of the decision too.
Result<void> note_dismissed_in_ledger(OwedList& list, const std::vector<OwedEntry>& entries,
                                      const std::string& by) {
  if (std::ranges::none_of(entries, &OwedEntry::is_lost)) return {};
  DK_ASSIGN(auto notes, read_ledger_notes(list.reader(), list.uid()));
  for (const OwedEntry& entry : entries) {
    if (!entry.is_lost()) continue;
    auto& dismissal = *notes.add_dismissals();
    model::set_time(dismissal.mutable_first(), Instant::from_unix_nanos(entry.first()));
    model::set_time(dismissal.mutable_last(), Instant::from_unix_nanos(entry.last()));
    dismissal.set_by(by);
  }
  notes.mutable_dismissals()->DeleteSubrange(
      0, std::max(notes.dismissals_size() - kDismissalsLimit, 0));
  list.txn().put(note_key(kLedgerNotesRows, list.uid()), notes);
  return {};
}

Result<std::uint64_t> dismiss_entries(OwedList& list, const ChangeOwedCommand& command,
                                      const std::vector<OwedEntry>& entries) {
  if (entries.empty()) return 0;
  for (const OwedEntry& entry : entries) DK_TRY(settle_attention(list, entry, OwedEnd::Dismissed));
  DK_TRY(note_dismissed_in_ledger(list, entries, command.by()));
  return record_decision(list.txn(), command, entries);
}

bool is_changed_by(const ChangeOwedCommand& command, const OwedEntry& entry) {
  if (command.action() == ChangeOwedCommand::DISMISS) return true;
  if (command.action() == ChangeOwedCommand::MARK)
    return entry.kind() != OwedEntry::UNLISTED && entry.kind() != OwedEntry::MERGED;
  if (command.action() == ChangeOwedCommand::CANCEL)
    return entry.progress() == OwedEntry::REQUESTED;
  return entry.progress() == OwedEntry::IDLE && entry.kind() != OwedEntry::UNLISTED &&
         entry.kind() != OwedEntry::MERGED &&
         (command.include_may_have_run() || !needs_consent(entry));
}

OwedEntry entry_to_mark(const std::optional<OwedEntry>& listed, std::int64_t time) {
  OwedEntry entry = listed.value_or(OwedEntry());
  entry.set_kind(OwedEntry::TIMES);
  entry.set_first(time);
  return entry;
}

// Empty if nothing that an apply rule can see is in the way.
Result<std::string> why_unmarkable(const store::Reader& reader, const FoundJob& job,
                                   std::int64_t time) {
  const std::uint64_t uid = job.state.uid();
  const Instant instant = Instant::from_unix_nanos(time);
  DK_ASSIGN(const auto listed, find_owed_time(reader, uid, time));
  DK_ASSIGN(const auto running, TimesInProgress::read(reader, job.state));
  DK_ASSIGN(const bool is_in_progress, running.has(entry_to_mark(listed, time)));
  DK_ASSIGN(const auto row,
            read_message<store::LedgerRow>(reader, store::keys::ledger(uid, instant)));
  if (is_in_progress || (row.group() == 0 && has_trait(row.reason(), kStillWaits)))
    return "a run for that time is in progress, or is about to start";
  if (listed && (listed->is_root_only() || listed->has_root_repeat())) return "";
  DK_ASSIGN(const auto run, find_pipeline_at(reader, uid, instant));
  if (run || (listed && listed->pipeline_run() != 0))
    return "that time has a pipeline run; mark its step";
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  if (job.state.dependent_jobs().empty() || !is_at_active_limit(job.definition, job.state) ||
      cluster_version_of(cluster) >= kSafeDefaultsVersion)
    return "";
  return "the job is at its max_active_runs; try again when a pipeline run has finished";
}

// A time that is not owed must be one of the schedule, and must not have succeeded.
Result<void> check_unlisted_time(const PrepareContext& context, const model::Job& job,
                                 Instant time) {
  if (time > context.now) return invalid("a time in the future cannot be marked as done");
  store::BackfillRequest request;
  model::set_time(request.mutable_from(), time);
  model::set_time(request.mutable_to(), time);
  request.set_parallel(1);
  // Its steps would start, and may have done so already.
  request.set_missed_only(!job.dependent_jobs.empty());
  DK_ASSIGN(const auto plan,
            plan_backfill(context.reader, job, request, context.server_zone, context.now));
  const std::string label = format_rfc3339(time);
  if (plan.times != std::vector{time})
    return invalid(label + " is not a past scheduled time of job " + job.name +
                   (request.missed_only() ? " that it has missed" : "") + "; `dkron job ledger " +
                   job.name + "` lists its times");
  DK_ASSIGN(const auto runs, list_runs(context.reader, job.uid, index_time(time)));
  if (std::ranges::none_of(runs, [time](const RunRecord& run) {
        return run.scheduled_at == time && run.outcome == store::RunSummary::SUCCESS;
      }))
    return {};
  return fail(ErrorCode::Conflict, "job " + job.name + " has already succeeded for " + label);
}

// The steps of the time stay owed.
Result<Outcome> mark_root_repeat(OwedList& list, const store::MarkTimeCommand& command,
                                 OwedEntry entry) {
  DK_ASSERT(entry.has_root_repeat());
  entry.clear_root_repeat();
  DK_TRY(list.put(entry));
  DK_TRY(list.save());
  DK_TRY(record_owed_mark(list.txn(), command));
  return accept_owed(1);
}

}  // namespace

Result<std::vector<OwedEntry>> take_selected(OwedList& list, const ChangeOwedCommand& command) {
  std::vector<OwedEntry> entries;
  for (const store::OwedRange& range : command.ranges()) {
    // A LATEST entry may have got further times since the user saw it. A mark is not for those.
    const bool may_grow =
        range.kind() == OwedEntry::LATEST && command.action() != ChangeOwedCommand::MARK;
    DK_ASSIGN(const auto taken,
              list.take(range.kind(), range.first(), may_grow ? INT64_MAX : range.last(),
                        [&](const OwedEntry& one) {
                          return one.first() <= range.last() && is_changed_by(command, one);
                        }));
    entries.insert(entries.end(), taken.begin(), taken.end());
  }
  return entries;
}

Result<std::uint64_t> record_decision(Txn& txn, const ChangeOwedCommand& command,
                                      const std::vector<OwedEntry>& entries) {
  DK_ASSERT(!entries.empty());
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  store::OwedClosures::Closure closure;
  closure.set_is_mark(command.action() == ChangeOwedCommand::MARK);
  closure.set_first(INT64_MAX);
  for (const OwedEntry& entry : entries) {
    closure.set_first(std::min(closure.first(), entry.first()));
    closure.set_last(std::max(closure.last(), entry.last()));
    closure.set_count(closure.count() + entry.count());
    if (version < kSafeDefaultsVersion || entries.size() == 1) continue;
    store::OwedRange& range = *closure.add_ranges();
    range.set_first(entry.first());
    range.set_last(entry.last());
  }
  DK_TRY(record_closure(txn, command, closure));
  return closure.count();
}

Result<void> prepare_change_owed(const PrepareContext& context, ChangeOwedCommand* command) {
  if (command->ranges_size() > kOwedRangesLimit ||
      !ChangeOwedCommand::Action_IsValid(command->action()) ||
      command->action() == ChangeOwedCommand::MARK)
    return invalid("the request has too many ranges, or an unknown action");
  DK_TRY(model::check_optional_reason(command->reason()));
  model::set_time(command->mutable_now(), context.now);
  command->set_by(context.by.empty() ? "unknown" : context.by);
  return {};
}

Result<Outcome> apply_change_owed(Txn& txn, const ChangeOwedCommand& command) {
  DK_ASSIGN(auto list, OwedList::open(txn, command.uid()));
  if (!list) return refuse(ErrorCode::NotFound, "the job was deleted");
  const bool is_finish = command.action() == ChangeOwedCommand::FINISH;
  if (is_finish && list->job().state.owed().requested() == 0)
    DK_TRY(make_room_for_backfill(txn, command.uid(), kBackfillTimesLimit));
  DK_ASSIGN(auto entries, take_selected(*list, command));
  std::uint64_t times = 0;
  if (command.action() == ChangeOwedCommand::DISMISS) {
    DK_ASSIGN(times, dismiss_entries(*list, command, entries));
    entries.clear();
  }
  for (OwedEntry& entry : entries) {
    times += count_times_to_finish(entry);
    entry.set_progress(is_finish ? OwedEntry::REQUESTED : OwedEntry::IDLE);
    entry.set_requested_by(is_finish ? command.by() : "");
    *entry.mutable_requested_at() = command.now();
    entry.clear_awaits_turn();
    DK_TRY(list->put(entry));
  }
  DK_TRY(list->save());
  return accept_owed(times);
}

Result<void> dismiss_uncertain(Txn& txn, const store::JobState& job, Instant first, Instant last) {
  if (!job.has_owed()) return {};
  return OwedList::edit_later(txn, job.uid(), [first, last](OwedList& list) -> Result<void> {
    for (const auto kind : {OwedEntry::TIMES, OwedEntry::UNLISTED, OwedEntry::LATEST}) {
      DK_ASSIGN(const auto entries, list.take(kind, index_time(first), index_time(last),
                                              [](const OwedEntry& one) { return one.is_lost(); }));
      for (const OwedEntry& entry : entries)
        DK_TRY(settle_attention(list, entry, OwedEnd::Dismissed));
    }
    return {};
  });
}

Result<void> check_markable(const PrepareContext& context, const store::MarkTimeCommand& command) {
  DK_TRY(model::check_required_reason("a mark", command.reason()));
  DK_TRY(model::validate_values({command.values().begin(), command.values().end()}));
  DK_ASSIGN(const auto rows, find_job_rows(context.reader, command.uid()));
  DK_ASSIGN(const auto job, find_job(context.reader, command.uid()));
  if (!rows || !job) return fail(ErrorCode::NotFound, "the job was deleted");
  if (!command.values().empty() && job->dependent_jobs.empty())
    return invalid("job " + job->name + " has no dependent jobs that could receive values");
  DK_ASSIGN(const auto obstacle, why_unmarkable(context.reader, *rows, command.time()));
  if (!obstacle.empty()) return fail(ErrorCode::Conflict, obstacle);
  DK_ASSIGN(const auto listed, find_owed_time(context.reader, command.uid(), command.time()));
  if (listed && (is_root_repeat(*listed) || listed->has_root_repeat()) && !command.values().empty())
    return invalid("the mark is for a backfill of the job alone, which passes on no values");
  if (listed) return {};
  return check_unlisted_time(context, *job, Instant::from_unix_nanos(command.time()));
}

Result<void> prepare_mark_time(const PrepareContext& context, store::MarkTimeCommand* command) {
  model::set_time(command->mutable_now(), context.now);
  command->set_by(context.by.empty() ? "unknown" : context.by);
  return check_markable(context, *command);
}

Result<Outcome> apply_mark_time(Txn& txn, const store::MarkTimeCommand& command) {
  DK_ASSIGN(auto list, OwedList::open(txn, command.uid()));
  if (!list) return refuse(ErrorCode::NotFound, "the job was deleted");
  const auto& [definition, state] = list->job();
  const Instant now = model::get_time(command.now());
  store::PipelineRun run;
  *run.mutable_root() = pipeline_root(command.uid(), index_time(now));
  const Instant time = Instant::from_unix_nanos(command.time());
  model::set_time(run.mutable_scheduled_at(), time);
  DK_ASSIGN(const auto obstacle, why_unmarkable(txn.batch(), list->job(), command.time()));
  if (!obstacle.empty()) return refuse(ErrorCode::Conflict, obstacle);
  DK_ASSIGN(const auto rival, find_pipeline(txn.batch(), run.root()));
  if (rival) return refuse(ErrorCode::Conflict, "another request has just marked a time");
  DK_ASSIGN(const auto listed, find_owed_time(txn.batch(), command.uid(), command.time()));
  if (listed && listed->has_root_repeat()) return mark_root_repeat(*list, command, *listed);
  const bool has_steps = !state.dependent_jobs().empty() && !(listed && listed->is_root_only());
  if (!has_steps) DK_TRY(close_owed_time(*list, command.time(), OwedEnd::Finished));
  DK_TRY(list->save());
  if (has_steps) {
    store::PipelineStep root;
    root.set_marked_by(command.by());
    root.set_mark_reason(command.reason());
    if (listed) *root.mutable_values() = listed->root_success().values();
    for (const auto& [name, value] : command.values()) (*root.mutable_values())[name] = value;
    const auto stop = command.doubts_steps()                  ? store::PipelineRun::RESTORED
                      : is_at_active_limit(definition, state) ? store::PipelineRun::AT_LIMIT
                                                              : store::PipelineRun::NOT_STOPPED;
    DK_TRY(begin_pipeline_after_root(txn, definition, run.root().group(), time, std::move(root),
                                     stop));
  }
  // A time that has succeeded as a whole before keeps its pipeline run.
  DK_ASSIGN(const auto whole, find_pipeline_at(txn.batch(), command.uid(), time));
  if (has_steps || !whole) DK_TRY(claim_time(txn, run, true));
  DK_TRY(call_hooks(&Hooks::step_marked, txn, command.uid(), run.root(), time, now));
  DK_TRY(note_marked_deadline(txn, command.uid(), time, now));
  if (!has_steps) DK_TRY(record_owed_mark(txn, command));  // Otherwise note_marked_step() does.
  return accept_owed(1);
}

Result<void> note_marked_step(Txn& txn, std::uint64_t uid, const store::Root& root, Instant time,
                              Instant now) {
  return OwedList::edit_later(txn, root.uid(), [=](OwedList& list) -> Result<void> {
    DK_ASSIGN(const auto name, list.reader().get(store::keys::name_of(uid)));
    DK_ASSIGN(const auto step,
              list.txn().read<store::PipelineStep>(step_key(root, name.value_or(""))));
    if (step.marked_by().empty()) return {};
    store::MarkTimeCommand mark;
    mark.set_uid(root.uid());
    mark.set_time(time.is_zero() ? root.group() : index_time(time));
    mark.set_by(step.marked_by());
    mark.set_reason(step.mark_reason());
    model::set_time(mark.mutable_now(), now);
    return record_owed_mark(list.txn(), mark);
  });
}

}  // namespace dkron::state
