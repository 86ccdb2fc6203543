// What a recovery, and the reports of the old servers, mean for the list.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/state/history/run_index.h"
#include "core/state/owed/journal_evidence.h"
#include "core/state/owed/rules.h"
#include "core/state/owed/time_facts.h"
#include "core/state/owed/undone.h"
#include "core/state/pipelines/rules.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/rules.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

Result<std::vector<OwedEntry>> list_entries(const OwedList& list) {
  return list_messages<OwedEntry>(list.reader(), owed_rows_of(list.uid()));
}

// Until its result is reported too, the time may have run.
Result<void> record_reported_launch(OwedList& list, Instant time) {
  const std::int64_t at = index_time(time);
  const store::JobState& job = list.job().state;
  DK_ASSIGN(const auto reported,
            list.txn().read<store::ReportedTime>(reported_time_key(list.uid(), time)));
  DK_ASSIGN(const auto listed, find_owed_around(list.reader(), list.uid(), at));
  if (listed && (listed->pipeline_run() != 0 || listed->has_root_success())) return {};
  DK_ASSIGN(const bool is_outdated,
            listed ? is_later_repeat(list.reader(), *listed, reported.group()) : false);
  if (is_outdated) return {};
  // A launch says nothing about the steps.
  const bool has_steps = !job.dependent_jobs().empty() && !(listed && listed->is_root_only());
  if (reported.result() == "success" && !has_steps)
    return close_owed_time(list, at, OwedEnd::Succeeded);
  const bool is_decided = !listed && time <= model::get_time(job.last_instant());
  const bool is_doubted = listed && listed->kind() != OwedEntry::UNLISTED && listed->is_lost();
  DK_ASSIGN(const bool is_known, has_run(list.reader(), list.uid(), reported.group()));
  DK_ASSIGN(const auto pipeline, find_pipeline_at(list.reader(), list.uid(), time));
  if (is_decided || is_doubted || is_known || pipeline) return {};
  DK_ASSIGN(auto taken, list.take(OwedEntry::TIMES, at, at));
  store::LedgerRow row;
  model::set_time(row.mutable_first(), time);
  model::set_time(row.mutable_last(), time);
  row.set_reason(store::LedgerRow::FAILOVER);
  OwedEntry entry = taken.empty() ? undone_times(row) : std::move(taken.front());
  entry.set_is_lost(true);
  entry.clear_progress();
  return list.add_times(std::move(entry));
}

// A job of which only the latest time must succeed kept it apart because of the doubt.
Result<void> record_as_certain(OwedList& list, OwedEntry entry) {
  const bool was_lost = entry.is_lost();
  entry.clear_is_lost();
  entry.clear_is_stale();
  if (!was_lost || entry.kind() != OwedEntry::TIMES || entry.progress() != OwedEntry::IDLE)
    return list.put(entry);
  return record_undone(list, std::move(entry), OwedSource::Correction);
}

Result<void> clear_pipeline_entry(OwedList& list, const OwedEntry& entry) {
  DK_ASSIGN(auto pipeline,
            Pipeline::find(list.reader(), pipeline_root(list.uid(), entry.pipeline_run())));
  if (!pipeline) return {};
  DK_ASSIGN(const bool is_cleared, clear_unreported_steps(list.txn(), &*pipeline));
  if (!is_cleared) return {};
  DK_TRY(list.erase(entry));
  return record_as_certain(list, entry);
}

// A time that was launched stays in doubt, unless the entry has the result of that launch.
Result<void> clear_times(OwedList& list, const OwedEntry& entry, std::int64_t from,
                         const ReportedTimes& reported) {
  for (auto launch = reported.lower_bound(Instant::from_unix_nanos(from)); from <= entry.last();
       ++launch) {
    if (launch != reported.end() && entry.run() != 0 && launch->second.group() == entry.run())
      continue;
    const std::int64_t next =
        launch == reported.end() ? entry.last() + 1 : index_time(launch->first);
    if (from < next) {
      DK_ASSIGN(auto parts, list.take(entry.kind(), from, std::min(next - 1, entry.last())));
      for (OwedEntry& part : parts) DK_TRY(record_as_certain(list, std::move(part)));
    }
    if (launch == reported.end()) break;
    from = next + 1;
  }
  return {};
}

// Returns whether the time is listed for a run.
Result<bool> doubt_listed_run(OwedList& list, Instant time) {
  DK_ASSIGN(auto entry, find_owed_time(list.reader(), list.uid(), index_time(time)));
  if (!entry || (entry->run() == 0 && entry->pipeline_run() == 0)) return false;
  entry->set_is_stale(true);
  entry->clear_progress();
  DK_TRY(list.put(*entry));
  return true;
}

// What the journals of the nodes and the end of the lost history show not to have run.
Result<void> clear_by_journals(OwedList& list) {
  DK_ASSIGN(const auto lost, find_lost_history(list.reader()));
  if (!lost) return {};
  DK_ASSIGN(auto entries, list_entries(list));
  std::ranges::stable_partition(
      entries, [](const OwedEntry& entry) { return entry.kind() == OwedEntry::LATEST; });
  std::optional<ReportedTimes> reported;
  for (const OwedEntry& entry : entries) {
    DK_ASSIGN(const auto from, find_first_certain_time(list, *lost, entry));
    if (!from) continue;
    if (entry.pipeline_run() != 0) {
      DK_TRY(clear_withheld_steps(list, entry));
      DK_TRY(clear_pipeline_entry(list, entry));
      continue;
    }
    if (!reported) {
      DK_ASSIGN(reported, list_reported_times(list.reader(), list.uid()));
    }
    DK_TRY(clear_times(list, entry, *from, *reported));
  }
  return {};
}

}  // namespace

Result<std::set<std::uint64_t>> list_owing_jobs(const store::Reader& reader) {
  std::set<std::uint64_t> uids;
  DK_TRY(reader.scan(kOwedRows, store::keys::end_of(kOwedRows),
                     [&uids](std::string_view key, std::string_view) {
                       uids.insert(store::keys::read_u64(key.substr(kOwedRows.size())));
                       return true;
                     }));
  return uids;
}

// Somebody may have finished any entry on the lost servers.
Result<void> note_recovery(Txn& txn, const store::Recovery&) {
  DK_ASSIGN(const auto uids, list_owing_jobs(txn.batch()));
  for (const std::uint64_t uid : uids) {
    DK_ASSIGN(auto list, OwedList::open(txn, uid));
    if (!list) continue;
    DK_ASSIGN(auto entries, list_entries(*list));
    for (OwedEntry& entry : entries) {
      entry.set_is_stale(true);
      entry.clear_progress();
      DK_TRY(list->put(entry));
    }
    DK_TRY(list->save());
  }
  return {};
}

Result<void> note_reported_launch(Txn& txn, std::uint64_t uid, Instant time) {
  return OwedList::edit_later(
      txn, uid, [time](OwedList& list) { return record_reported_launch(list, time); });
}

Result<void> doubt_reported_time(Txn& txn, std::uint64_t uid, Instant time) {
  return OwedList::edit_later(txn, uid, [time](OwedList& list) -> Result<void> {
    DK_ASSIGN(const bool is_listed, doubt_listed_run(list, time));
    return is_listed ? clear_unreported(list) : Result<void>();
  });
}

Result<void> doubt_restored_time(Txn& txn, std::uint64_t uid, Instant time) {
  return OwedList::edit_later(txn, uid, [time](OwedList& list) {
    return doubt_listed_run(list, time).transform([](bool) {});
  });
}

Result<void> clear_unreported(OwedList& list) {
  DK_TRY(clear_by_journals(list));
  DK_ASSIGN(const auto start, find_reports_start(list.reader(), list.uid()));
  if (!start) return {};
  const std::int64_t from = index_time(*start) + 1;
  DK_ASSIGN(const auto reported, list_reported_times(list.reader(), list.uid()));
  DK_ASSIGN(auto entries, list_entries(list));
  // The LATEST entry comes first, because it can take in others.
  std::ranges::stable_partition(
      entries, [](const OwedEntry& entry) { return entry.kind() == OwedEntry::LATEST; });
  for (const OwedEntry& entry : entries) {
    if (!is_uncertain(entry) || entry.kind() == OwedEntry::UNLISTED ||
        entry.kind() == OwedEntry::MERGED)
      continue;
    // Reports do not show whether the repair of a manual run was in progress.
    if (entry.kind() == OwedEntry::MANUAL && entry.pipeline_run() == 0) continue;
    if (entry.pipeline_run() != 0) {
      if (entry.pipeline_run() >= from) DK_TRY(clear_pipeline_entry(list, entry));
    } else if (!entry.is_lost() ||
               (entry.reason() == store::LedgerRow::FAILOVER && entry.run() == 0)) {
      DK_TRY(clear_times(list, entry, std::max(from, time_to_finish(entry)), reported));
    }
  }
  return {};
}

}  // namespace dkron::state
