#include "core/state/runs/ledger_notes.h"

#include <algorithm>
#include <utility>

#include "core/state/cluster/run_reports.h"
#include "core/state/start/doubt.h"
#include "core/state/txn.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {

std::string note_key(std::string_view rows, std::uint64_t uid) {
  std::string key(rows);
  store::keys::append_u64(&key, uid);
  return key;
}

std::string reported_time_key(std::uint64_t uid, Instant time) {
  return "y/" + store::keys::ledger(uid, time);
}

Result<ReportedTimes> list_reported_times(const store::Reader& reader, std::uint64_t uid) {
  ReportedTimes times;
  const auto add = [&times](std::string_view key, store::ReportedTime row) {
    times.emplace(store::keys::ledger_instant(key.substr(store::keys::kKindBytes)), std::move(row));
    return true;
  };
  DK_TRY(scan_prefix<store::ReportedTime>(reader, note_key(kReportedTimeRows, uid), add));
  return times;
}

Result<store::LedgerNotes> read_ledger_notes(const store::Reader& reader, std::uint64_t uid) {
  return read_message<store::LedgerNotes>(reader, note_key(kLedgerNotesRows, uid));
}

const store::LedgerNotes::Dismissal* find_dismissal(const store::LedgerNotes& notes, Instant first,
                                                    Instant last) {
  for (const auto& dismissal : notes.dismissals()) {
    if (model::get_time(dismissal.first()) <= first && last <= model::get_time(dismissal.last()))
      return &dismissal;
  }
  return nullptr;
}

Result<Instant> find_lost_history_end(const store::Reader& reader) {
  DK_ASSIGN(const auto restore, read_restore(reader));
  DK_ASSIGN(const auto recoveries, read_recoveries(reader));
  Instant end = model::get_time(restore.decided_until());
  for (const store::Recovery& recovery : recoveries.list())
    end = std::max(end, model::get_time(recovery.at()));
  return end;
}

Result<std::optional<Instant>> find_reports_start(const store::Reader& reader, std::uint64_t uid) {
  DK_ASSIGN(const auto reports, read_message<store::RunReports>(reader, kRunReportsKey));
  if (!reports.is_complete() || reports.covers_from_ns() == 0 ||
      std::ranges::contains(reports.repaired_jobs(), uid))
    return std::nullopt;
  DK_ASSIGN(const auto notes, read_ledger_notes(reader, uid));
  if (notes.reported_times() >= kReportedTimesLimit) return std::nullopt;
  DK_ASSIGN(const auto restore, read_restore(reader));
  return std::optional(
      std::max({Instant::from_unix_nanos(reports.covers_from_ns()),
                model::get_time(restore.decided_until()), model::get_time(notes.copied_at())}));
}

Result<std::optional<Instant>> find_journals_start(const store::Reader& reader,
                                                   const LostHistory& lost, std::uint64_t uid,
                                                   const store::JobDefinition& job) {
  DK_ASSIGN(const Instant doubt_end,
            find_doubt_end(reader, lost, job, {.root_uid = uid, .needs_results = true}));
  DK_ASSIGN(const auto notes, read_ledger_notes(reader, uid));
  if (doubt_end >= lost.until || notes.reported_times() >= kReportedTimesLimit) return std::nullopt;
  DK_ASSIGN(const auto restore, read_restore(reader));
  if (restore.id() != 0) return std::nullopt;  // What it loses is not known yet.
  return std::optional(
      std::max({doubt_end, lost.earlier_until, model::get_time(restore.decided_until()),
                model::get_time(notes.copied_at())}));
}

Result<void> note_uncertain_times(Txn& txn, std::uint64_t uid, const store::Time& first) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kRunReportsVersion) return {};
  const std::string key = note_key(kUncertainTimesRows, uid);
  DK_ASSIGN(auto row, txn.read<store::UncertainTimes>(key));
  if (!row.has_first() || model::get_time(first) < model::get_time(row.first()))
    *row.mutable_first() = first;
  row.set_uid(uid);
  row.set_revision(txn.index());
  txn.put(key, row);
  return {};
}

}  // namespace dkron::state
