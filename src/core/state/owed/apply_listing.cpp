// What only the leader can add to the list, because it needs a time zone or a clock: the times of a
// range, and the entries that follow from earlier records. Both commands are idempotent.
#include <utility>
#include <vector>

#include "core/state/owed/blocking_run.h"
#include "core/state/owed/journal_evidence.h"
#include "core/state/owed/rules.h"
#include "core/state/owed/undone.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

// Nullopt unless the times lie within the range.
std::optional<OwedEntry> listed_entry(const OwedEntry& range,
                                      const store::ListOwedTimesCommand::Times& times) {
  if (times.first() < range.first() || times.first() > range.last() || times.count() == 0 ||
      times.count() > kListedTimesLimit)
    return std::nullopt;
  const auto intervals = static_cast<std::int64_t>(times.count() - 1);
  if (intervals > 0 && (times.interval_ns() <= 0 ||
                        times.interval_ns() > (range.last() - times.first()) / intervals))
    return std::nullopt;
  OwedEntry entry = range;
  entry.set_kind(OwedEntry::TIMES);
  entry.clear_schedule();
  entry.clear_count_is_minimum();
  entry.set_first(times.first());
  entry.set_interval_ns(intervals > 0 ? times.interval_ns() : 0);
  entry.set_last(times.first() + intervals * entry.interval_ns());
  entry.set_count(times.count());
  return entry;
}

}  // namespace

Result<Outcome> apply_list_owed_times(Txn& txn, const store::ListOwedTimesCommand& command) {
  DK_ASSIGN(auto list, OwedList::open(txn, command.uid()));
  if (!list) return refuse(ErrorCode::NotFound, "the job was deleted");
  DK_ASSIGN(auto range, find_owed_from(txn.batch(), command.uid(), OwedEntry::UNLISTED,
                                       command.range().last()));
  if (!range || range->first() != command.range().first() ||
      range->last() != command.range().last())
    return refuse(ErrorCode::Conflict, "the times have already been listed");
  std::vector<OwedEntry> entries;
  std::uint64_t listed = 0;
  for (const auto& times : command.times()) {
    auto entry = listed_entry(*range, times);
    if (!entry) return refuse(ErrorCode::InvalidArgument, "a time is outside of the range");
    listed += entry->count();
    entries.push_back(std::move(*entry));
  }
  DK_TRY(list->erase(*range));
  DK_TRY(add_unstarted_times(*list, entries));
  range->set_count(range->count() > listed ? range->count() - listed : 1);
  if (command.is_mismatch()) {
    DK_TRY(list->merge_into_counted(*range));
  } else if (command.next() > range->first() && command.next() <= range->last()) {
    range->set_first(command.next());
    DK_TRY(list->put(*range));
  }
  DK_ASSIGN(const bool has_evidence, may_be_reported(txn, range->reason()));
  if (range->is_stale() || has_evidence) DK_TRY(clear_unreported(*list));
  DK_TRY(list->save());
  return Outcome{};
}

Result<Outcome> apply_adopt_owed(Txn& txn, const store::AdoptOwedCommand& command) {
  DK_ASSIGN(auto list, OwedList::open(txn, command.uid()));
  if (!list) return refuse(ErrorCode::NotFound, "the job was deleted");
  std::vector<OwedEntry> entries;
  // Once the job has entries, a time without one may have been dismissed.
  if (command.includes_attention() && !list->job().state.has_owed()) {
    DK_ASSIGN(entries, undone_by_attention(txn.batch(), list->job().state));
  }
  for (const store::LedgerRow& row : command.undecided())
    entries.emplace_back(undone_times(row)).set_is_lost(true);
  if (command.has_skips_judged_at()) {
    DK_ASSIGN(auto skip, find_pending_skip(txn.batch(), list->job(),
                                           model::get_time(command.skips_judged_at())));
    // record_undone() judges the run as of that time.
    if (skip)
      *entries.emplace_back(std::move(skip->entry)).mutable_changed_at() =
          command.skips_judged_at();
  }
  for (OwedEntry& entry : entries)
    DK_TRY(record_undone(*list, std::move(entry), OwedSource::Adoption));
  DK_TRY(list->save());
  return Outcome{};
}

}  // namespace dkron::state
