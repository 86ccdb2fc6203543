// The ledger's rows: one outcome for each due instant, consecutive alike ones folded into a range.
#include <algorithm>

#include "core/state/features.h"
#include "core/state/machine.h"
#include "core/state/reasons.h"
#include "core/state/runs/gaps.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/run_history.h"
#include "core/state/subject.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;
using model::get_time;
using model::set_time;
using store::LedgerRow;

namespace {

bool extends(const LedgerRow& newest, const LedgerRow& row) {
  const bool foldable = row.outcome() == LedgerRow::SKIPPED || row.outcome() == LedgerRow::MISSED;
  // Each queued or waiting time has an end of its own.
  return foldable && !row.has_need() && row.reason() != LedgerRow::QUEUED &&
         newest.outcome() == row.outcome() && newest.reason() == row.reason() &&
         newest.blocked_by() == row.blocked_by() && newest.blocked_by_job() == row.blocked_by_job();
}

// One seek, where cut_ledger() visits every row that it keeps.
Result<bool> has_expired_ledger_row(Txn& txn, std::uint64_t uid, Instant now) {
  return has_rows(txn.batch(), keys::ledger(uid, now - kLedgerAgeLimit - nanoseconds(1)),
                  keys::end_of(keys::ledger_of(uid)));
}

// A frequent job would otherwise lose its undecided times before anyone has seen them.
Result<std::vector<LedgerRow>> list_uncertain_rows(Txn& txn, std::uint64_t uid,
                                                   const std::string& from, Instant now) {
  std::vector<LedgerRow> rows;
  DK_ASSIGN(const auto mark, txn.find<store::UncertainTimes>(note_key(kUncertainTimesRows, uid)));
  if (!mark) return rows;
  const Instant oldest = std::max(get_time(mark->first()), now - kLedgerAgeLimit);
  DK_TRY(scan_rows<LedgerRow>(txn.batch(), from, keys::end_of(keys::ledger_of(uid)),
                              [&](std::string_view, const LedgerRow& row) {
                                if (get_time(row.last()) < oldest) return false;
                                if (work_of(row) == Work::Unknown) rows.push_back(row);
                                return rows.size() < kUncertainRowsLimit;
                              }));
  return rows;
}

// Leaves the newest rows, as many as the limits of number and age allow.
Result<void> cut_ledger(Txn& txn, store::JobState* state, Instant now) {
  const std::string rows = keys::ledger_of(state->uid());
  const std::string end = keys::end_of(rows);
  std::uint32_t kept = 0;
  std::string from;
  DK_TRY(txn.batch().scan(rows, end, [&](std::string_view key, std::string_view) {
    const bool old = now - keys::ledger_instant(key) > kLedgerAgeLimit;
    if (kept >= kLedgerRowsLimit || old) {
      from = key;
      return false;
    }
    ++kept;
    return true;
  }));
  if (from.empty()) return {};
  DK_ASSIGN(const auto uncertain, list_uncertain_rows(txn, state->uid(), from, now));
  txn.batch().erase_range(from, end);
  for (const LedgerRow& row : uncertain)
    txn.put(keys::ledger(state->uid(), get_time(row.last())), row);
  state->set_ledger_rows(kept + static_cast<std::uint32_t>(uncertain.size()));
  return {};
}

// Trims in steps, once the rows exceed the limit by a quarter or enough rows have passed for age to
// matter, so that a launch costs one put. Of a job that gets no rows any more TrimLedger takes
// care.
Result<void> trim_ledger(Txn& txn, store::JobState* state, Instant now) {
  constexpr std::uint32_t kSlack = kLedgerRowsLimit / 4;
  constexpr std::uint32_t kAgeCheckRows = 64;
  const bool too_many = state->ledger_rows() > kLedgerRowsLimit + kSlack;
  if (too_many) return cut_ledger(txn, state, now);
  if (state->ledger_rows() % kAgeCheckRows != 0) return {};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  // Below version 8, the age check also cuts a ledger that is only slightly over the limit.
  const bool checks_count = state->ledger_rows() > kLedgerRowsLimit && version < 8;
  DK_ASSIGN(const auto must_cut,
            checks_count ? Result<bool>(true) : has_expired_ledger_row(txn, state->uid(), now));
  return must_cut ? cut_ledger(txn, state, now) : Result<void>();
}

// A time can wait for longer than the ledger keeps its row, and is owed all the same.
Result<void> report_trimmed_time(Txn& txn, const store::JobState& state, const store::Time& instant,
                                 LedgerRow::Reason reason, Instant now) {
  constexpr ClusterVersion kTrimmedTimesVersion = 11;
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kTrimmedTimesVersion || reason == LedgerRow::QUEUED ||
      get_time(instant) > get_time(state.last_instant()))
    return {};
  LedgerRow row;
  *row.mutable_first() = *row.mutable_last() = instant;
  set_time(row.mutable_recorded_at(), now);
  row.set_count(1);
  row.set_reason(reason);
  row.set_outcome(is_past_deadline(reason) ? LedgerRow::MISSED : LedgerRow::SKIPPED);
  return call_hooks(&Hooks::times_recorded, txn, state.uid(), state.name(), row);
}

}  // namespace

// `row` is newer than all rows of the job, and no due instant lies between them, because each
// instant gets its outcome in order; so a newest row of the same kind simply grows.
Result<void> add_ledger_row(Txn& txn, store::JobState* state, const LedgerRow& row,
                            bool may_extend) {
  const Instant last = get_time(row.last());
  if (has_trait(row.reason(), kMarksJob)) set_time(state->mutable_last_missed(), last);
  DK_TRY(note_ledger_row(txn, row, state));
  DK_TRY(call_hooks(&Hooks::times_recorded, txn, state->uid(), state->name(), row));
  std::optional<LedgerRow> extended;
  std::string replaced;
  if (may_extend && (row.outcome() == LedgerRow::SKIPPED || row.outcome() == LedgerRow::MISSED)) {
    const std::string rows = keys::ledger_of(state->uid());
    DK_TRY(scan_prefix<LedgerRow>(
        txn.batch(), rows, [&](std::string_view key, const LedgerRow& newest) {
          if (extends(newest, row)) {
            LedgerRow& merged = extended.emplace(row);
            *merged.mutable_first() = newest.first();
            const std::uint64_t total = std::uint64_t{newest.count()} + row.count();
            merged.set_count(
                static_cast<std::uint32_t>(std::min<std::uint64_t>(total, kRangeCountLimit)));
            merged.set_count_is_minimum(newest.count_is_minimum() || row.count_is_minimum() ||
                                        total > kRangeCountLimit);
            replaced = key;
          }
          return false;
        }));
  }
  if (!replaced.empty()) {
    txn.batch().erase(replaced);
  } else {
    state->set_ledger_rows(state->ledger_rows() + 1);
  }
  txn.put(keys::ledger(state->uid(), last), extended ? *extended : row);
  return trim_ledger(txn, state, get_time(row.recorded_at()));
}

// Instants that were due before an edit of the schedule and had no turn yet (no leader, overload).
Result<void> record_overdue(Txn& txn, const store::Overdue& overdue, Instant now,
                            const store::JobDefinition& definition, store::JobState* state) {
  const Instant next = get_time(state->next());
  const Instant decided = get_time(state->last_instant());
  if (!state->has_next() || next > now) return {};
  LedgerRow row;
  row.set_outcome(LedgerRow::MISSED);
  row.set_reason(LedgerRow::EDITED);
  set_time(row.mutable_recorded_at(), now);
  row.set_count(1);
  row.set_count_is_minimum(true);
  if (overdue.schedule_revision() == definition.schedule_revision()) {
    const Instant first = next > decided ? next : get_time(overdue.first());
    const Instant last = get_time(overdue.last());
    if (!overdue.has_first() || last <= decided || first > last) return {};
    set_time(row.mutable_first(), first);
    set_time(row.mutable_last(), last);
    if (first == get_time(overdue.first())) {
      row.set_count(overdue.count());
      row.set_count_is_minimum(overdue.count_is_minimum());
    }
  } else {
    // Another edit came in between; the range is known all the same.
    if (decided >= now) return {};
    set_time(row.mutable_first(), std::max(next, decided + nanoseconds(1)));
    set_time(row.mutable_last(), now);
  }
  // These times would not have run without the edit either, so they must not get deadlines.
  if (definition.has_expires_at() && get_time(row.first()) > get_time(definition.expires_at())) {
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    if (version >= kDeadlinesVersion) row.set_reason(LedgerRow::EXPIRED);
  }
  *state->mutable_last_instant() = row.last();
  txn.publish(InstantsSkipped{state->uid(), definition.name(), row.reason(), row.count(),
                              get_time(row.first()), get_time(row.last())});
  return add_ledger_row(txn, state, row);
}

void remember_missed(const store::Time& instant, store::JobState* state) {
  if (get_time(instant) > get_time(state->last_missed())) *state->mutable_last_missed() = instant;
}

// What became of an instant whose run waited for the end of another (concurrency `queue`). `group`
// 0: it did not run, because of `reason`.
Result<void> settle_queued(Txn& txn, const store::Time& instant, LedgerRow::Reason reason,
                           std::int64_t group, Instant now, store::JobState* state) {
  if (is_past_deadline(reason)) remember_missed(instant, state);
  const std::string key = keys::ledger(state->uid(), get_time(instant));
  DK_ASSIGN(auto row, txn.find<LedgerRow>(key));
  // A restore has already changed the row.
  if (row && may_have_run(row->reason())) DK_TRY(note_uncertain_times(txn, state->uid(), instant));
  if (!row && group == 0) return report_trimmed_time(txn, *state, instant, reason, now);
  // Trimmed, or void since the clock went back.
  if (!row || row->reason() != LedgerRow::QUEUED) return {};
  if (group != 0) {
    row->set_outcome(LedgerRow::LATE);
    row->set_group(group);
    if (row->has_need()) row->set_reason(LedgerRow::AWAITING_NEEDS);
    if (row->has_no_start()) row->set_reason(LedgerRow::LOST);
    row->clear_no_start();
  } else {
    row->set_reason(reason);
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    if (version >= kStartRulesVersion && reason != LedgerRow::QUEUED)
      set_time(row->mutable_recorded_at(), now);
    if (is_past_deadline(reason)) row->set_outcome(LedgerRow::MISSED);
    DK_TRY(call_hooks(&Hooks::times_recorded, txn, state->uid(), state->name(), *row));
  }
  txn.put(key, *row);
  return {};
}

// The clock was wrong: what it recorded about instants behind `now` makes room for what will really
// be due. Executions stay. A range that reaches over `now` keeps its older part, uncounted. What
// lies only a little ahead stays: it may have been launched by the right clock since `now` was
// read.
Result<void> void_future(Txn& txn, store::JobState* state, Instant now) {
  if (get_time(state->last_instant()) - now <= kClockBack) return {};
  set_time(state->mutable_last_instant(), now);
  state->clear_decided_until();
  if (is_recalled_time(*state, now)) set_time(state->mutable_recalled_until(), now);
  const std::string rows = keys::ledger_of(state->uid());
  std::vector<std::string> doomed;
  std::optional<LedgerRow> cut;
  DK_TRY(scan_prefix<LedgerRow>(txn.batch(), rows, [&](std::string_view key, LedgerRow&& row) {
    if (keys::ledger_instant(key) <= now) return false;
    doomed.emplace_back(key);
    if (get_time(row.first()) <= now) cut = std::move(row);
    return true;
  }));
  for (const std::string& key : doomed) txn.batch().erase(key);
  state->set_ledger_rows(state->ledger_rows() - static_cast<std::uint32_t>(doomed.size()));
  if (!cut) return {};
  set_time(cut->mutable_last(), now);
  cut->set_count(1);
  cut->set_count_is_minimum(true);
  txn.put(keys::ledger(state->uid(), now), *cut);
  state->set_ledger_rows(state->ledger_rows() + 1);
  return {};
}

Result<Outcome> apply_trim_ledger(Txn& txn, const store::TrimLedgerCommand& command) {
  DK_ASSIGN(auto found, txn.find_job(command.uid()));
  if (!found) return refuse(ErrorCode::NotFound, "the job was deleted");
  auto& [definition, state] = *found;
  const std::uint32_t before = state.ledger_rows();
  DK_TRY(cut_ledger(txn, &state, get_time(command.now())));
  if (state.ledger_rows() != before) txn.put_state(definition, &state);
  return Outcome{};
}

}  // namespace dkron::state
