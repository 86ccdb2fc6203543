#include "roles/api/runs/ledger_entries.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/scheduler/plan.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/changes.h"
#include "core/state/cluster/backlog.h"
#include "core/state/definitions/job_facts.h"
#include "core/state/definitions/job_rows.h"
#include "core/state/reasons.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/run_history.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"

namespace dkron::api {
namespace {

using model::get_time;
using store::LedgerRow;

// A time that has been due for longer is not merely about to be launched.
constexpr Duration kLaunchDelay = seconds(1);

LedgerEntry with_range(LedgerEntry entry, const scheduler::Step& range) {
  model::set_time(entry.row.mutable_first(), range.first);
  model::set_time(entry.row.mutable_last(), range.last);
  entry.row.set_count(range.count);
  entry.row.set_count_is_minimum(range.count_is_minimum);
  return entry;
}

// A range of which it is only known that it has at least one scheduled time.
scheduler::Step uncounted_range(Instant first, Instant last) {
  return {.first = first, .last = last, .count_is_minimum = true, .next = {}};
}

LedgerEntry backfill_entry(const state::BackfilledRuns::value_type& backfilled) {
  const auto& [at, run] = backfilled;
  LedgerEntry entry = with_range({}, {.first = at, .last = at, .next = {}});
  entry.row.set_group(run.group());
  if (run.has_no_start()) *entry.row.mutable_no_start() = run.no_start();
  entry.is_backfill = true;
  entry.result = run.result().empty() ? "running" : run.result();
  return entry;
}

Result<void> mark_waiting(const store::Reader& reader, const model::Job& job,
                          std::span<LedgerEntry> entries) {
  if (!std::ranges::contains(entries, "running", &LedgerEntry::result)) return {};
  DK_ASSIGN(const auto waiting, find_waiting_runs_with_reasons(reader, job.uid));
  for (LedgerEntry& entry : entries) {
    const auto run = waiting.find(entry.row.group());
    if (run == waiting.end()) continue;
    entry.waiting = run->second;
    entry.result = "waiting";
    if (entry.awaits_first_slot() || entry.is_backfill) entry.row.set_reason(run->second.reason);
  }
  return {};
}

void sort_newest_first(std::vector<LedgerEntry>* entries) {
  std::ranges::stable_sort(*entries, std::greater<>(),
                           [](const LedgerEntry& entry) { return get_time(entry.row.last()); });
}

scheduler::Step range_of(const cron::Schedule& schedule, Instant first, Instant limit) {
  return scheduler::missed_range(schedule, first, scheduler::newest_due(schedule, first, limit),
                                 scheduler::MissReason::Paused);
}

Instant first_after(const cron::Schedule& schedule, Instant first, Instant limit) {
  if (first.is_zero() || first > limit) return first;
  return scheduler::following(schedule, scheduler::newest_due(schedule, first, limit));
}

Result<LedgerRow::Reason> find_due_obstacle(const store::Reader& reader, const model::Job& job,
                                            Instant now) {
  DK_ASSIGN(const auto launching, state::read_scheduler(reader));
  const Duration delay = now - job.next;
  if (launching.has_pause()) return LedgerRow::PAUSED;
  if (delay <= kLaunchDelay) return LedgerRow::NONE;
  DK_ASSIGN(const auto rows, state::find_job_rows(reader, job.uid));
  if (rows && state::is_at_active_limit(rows->definition, rows->state))
    return LedgerRow::ACTIVE_RUNS;
  if (rows && rows->state.waits_for_node()) return LedgerRow::NO_TARGET;
  const bool is_behind = state::is_current(launching.backlog(), now) && job.open_groups == 0;
  if (is_behind && delay > job.wait_for_node + kLaunchDelay) return LedgerRow::OVERLOAD;
  return job.node_wait() > Duration(0) ? LedgerRow::NO_TARGET : LedgerRow::NONE;
}

class LedgerCorrector {
 public:
  static Result<LedgerCorrector> read(const store::Reader& reader, const model::Job& job,
                                      Instant now) {
    DK_ASSIGN(const auto runs, state::list_runs(reader, job.uid));
    LedgerCorrector corrector;
    // A run for a time in the future was launched by a wrong clock, and that time is still to come.
    for (const state::RunRecord& run : runs) {
      corrector.results_.emplace(run.group, run.result());
      if (run.http_error != 0) corrector.http_errors_.emplace(run.group, run.http_error);
      if (run.work != state::Work::NotStarted && !run.scheduled_at.is_zero() &&
          run.scheduled_at <= now)
        corrector.runs_.emplace(run.scheduled_at, run.group);
    }
    DK_TRY(corrector.read_notes(reader, job.uid, now));
    for (const state::RunRecord& run : runs) {
      if (run.work == state::Work::Started) corrector.uncertain_.erase(run.group);
    }
    if (auto schedule = model::parse_schedule(job, TimeZone::local()))
      corrector.schedule_.emplace(std::move(*schedule));
    corrector.decided_until_ = job.last_instant;
    DK_ASSIGN(const auto due, find_due_range(reader, job, now));
    if (due && due->reason() != LedgerRow::NONE) corrector.pending_ = {*due, true};
    return corrector;
  }

  // Takes and returns the newest first.
  std::vector<LedgerEntry> correct(const std::vector<LedgerRow>& rows) const {
    std::vector<LedgerEntry> entries;
    if (pending_) add_parts_without_run(*pending_, &entries);
    for (auto run = runs_.upper_bound(decided_until_); run != runs_.end(); ++run)
      entries.push_back(launched(*run));
    for (const LedgerRow& row : rows) {
      const LedgerEntry entry{row};
      if (entry.has_run()) {
        entries.push_back(entry);
        if (started_.contains(row.group())) entries.back().row.clear_no_start();
        continue;
      }
      add_parts_without_run(entry, &entries);
      const auto [begin, end] = runs_within(row);
      for (auto run = begin; run != end; ++run) {
        entries.push_back(launched(*run));
        // The reason still shows that the run is known only from its node.
        if (state::may_have_run(row.reason())) entries.back().row.set_reason(row.reason());
      }
    }
    for (LedgerEntry& entry : entries) {
      const auto result = results_.find(entry.row.group());
      if (result != results_.end()) entry.result = result->second;
      if (http_errors_.contains(entry.row.group()))
        entry.http_error = http_errors_.at(entry.row.group());
      const auto* dismissal =
          state::find_dismissal(notes_, get_time(entry.row.first()), get_time(entry.row.last()));
      if (dismissal != nullptr) entry.dismissed_by = dismissal->by();
    }
    sort_newest_first(&entries);
    return entries;
  }

  std::optional<LedgerEntry> find_run(Instant at) const {
    const auto run = runs_.find(at);
    return run == runs_.end() ? std::nullopt : std::optional(launched(*run));
  }

 private:
  using Runs = std::map<Instant, std::int64_t>;  // The group of each scheduled time.

  Result<void> read_notes(const store::Reader& reader, std::uint64_t uid, Instant now) {
    DK_ASSIGN(notes_, state::read_ledger_notes(reader, uid));
    DK_ASSIGN(const auto reported, state::list_reported_times(reader, uid));
    for (const auto& [time, run] : reported) {
      if (time > now) break;
      runs_.emplace(time, run.group());
      results_.emplace(run.group(), run.result());
      (run.is_uncertain() ? uncertain_ : started_).insert(run.group());
    }
    return {};
  }

  LedgerEntry launched(const Runs::value_type& run) const {
    const auto& [at, group] = run;
    LedgerEntry entry = with_range({}, {.first = at, .last = at, .next = {}});
    // A group is the time of its launch.
    const bool is_late = Instant::from_unix_nanos(group) > at + scheduler::kOnTime;
    entry.row.set_outcome(is_late ? LedgerRow::LATE : LedgerRow::LAUNCHED);
    entry.row.set_group(group);
    if (uncertain_.contains(group)) entry.row.mutable_no_start()->set_lost_attempts(1);
    return entry;
  }

  std::pair<Runs::const_iterator, Runs::const_iterator> runs_within(const LedgerRow& row) const {
    const Instant first = get_time(row.first());
    return {runs_.lower_bound(first), runs_.upper_bound(std::max(first, get_time(row.last())))};
  }

  // False when the schedule has been changed since the row was written.
  bool fits_schedule(const LedgerRow& row) const {
    if (!schedule_) return false;
    const scheduler::Step range = range_of(*schedule_, get_time(row.first()), get_time(row.last()));
    return range.last == get_time(row.last()) &&
           (row.count_is_minimum() || range.count == row.count());
  }

  void add_parts_without_run(const LedgerEntry& entry, std::vector<LedgerEntry>* entries) const {
    const auto [begin, end] = runs_within(entry.row);
    if (begin == end) return entries->push_back(entry);
    Instant next = get_time(entry.row.first());
    const Instant last = get_time(entry.row.last());
    const auto add = [&](const scheduler::Step& part) {
      entries->push_back(with_range(entry, part));
    };
    if (!fits_schedule(entry.row)) {
      const Instant last_run = std::prev(end)->first;
      if (next < begin->first) add(uncounted_range(next, begin->first - nanoseconds(1)));
      if (last_run < last) add(uncounted_range(last_run + nanoseconds(1), last));
      return;
    }
    for (auto run = begin; run != end; ++run) {
      if (!next.is_zero() && next < run->first)
        add(range_of(*schedule_, next, run->first - nanoseconds(1)));
      next = first_after(*schedule_, next, run->first);
    }
    if (!next.is_zero() && next <= last) add(range_of(*schedule_, next, last));
  }

  Runs runs_;
  std::map<std::int64_t, std::string> results_;  // By group.
  std::map<std::int64_t, std::uint32_t> http_errors_;
  std::set<std::int64_t> uncertain_;  // Reported runs that are not known to have started.
  std::set<std::int64_t> started_;    // The other reported runs.
  store::LedgerNotes notes_;
  std::optional<cron::Schedule> schedule_;
  Instant decided_until_;
  std::optional<LedgerEntry> pending_;
};

}  // namespace

Result<std::optional<LedgerRow>> find_due_range(const store::Reader& reader, const model::Job& job,
                                                Instant now) {
  if (job.disabled || job.next.is_zero() || job.next > now) return std::nullopt;
  const auto schedule = model::parse_schedule(job, TimeZone::local());
  const Instant first = schedule ? first_after(*schedule, job.next, job.last_instant) : Instant();
  if (first.is_zero() || first > now) return std::nullopt;
  LedgerRow row = with_range({}, range_of(*schedule, first, now)).row;
  DK_ASSIGN(const auto reason, find_due_obstacle(reader, job, now));
  row.set_reason(reason);
  return row;
}

Result<std::vector<LedgerEntry>> list_ledger_entries(const store::Reader& reader,
                                                     const model::Job& job, Instant now) {
  DK_ASSIGN(const auto corrector, LedgerCorrector::read(reader, job, now));
  DK_ASSIGN(const auto page, state::list_ledger(reader, job.uid, 0, UINT64_MAX));
  DK_ASSIGN(const auto backfilled, state::list_backfilled_runs(reader, job.uid));
  std::vector<LedgerEntry> entries;
  entries.reserve(backfilled.size() + page.rows.size());
  for (const auto& run : backfilled) entries.push_back(backfill_entry(run));
  for (LedgerEntry& entry : corrector.correct(page.rows)) entries.push_back(std::move(entry));
  DK_TRY(mark_waiting(reader, job, entries));
  sort_newest_first(&entries);
  return entries;
}

Result<std::optional<LedgerEntry>> find_backfill_entry(const store::Reader& reader,
                                                       const model::Job& job, Instant at) {
  DK_ASSIGN(const auto backfilled, state::list_backfilled_runs(reader, job.uid));
  const auto run = backfilled.find(at);
  if (run == backfilled.end()) return std::nullopt;
  LedgerEntry entry = backfill_entry(*run);
  DK_TRY(mark_waiting(reader, job, {&entry, 1}));
  return entry;
}

Result<std::optional<LedgerEntry>> find_ledger_entry(const store::Reader& reader,
                                                     const model::Job& job, Instant at,
                                                     Instant now) {
  DK_ASSIGN(const auto corrector, LedgerCorrector::read(reader, job, now));
  DK_ASSIGN(const auto row, state::find_outcome(reader, job.uid, at));
  std::vector<LedgerRow> rows;
  if (row) rows.push_back(*row);
  std::optional<LedgerEntry> found;
  for (LedgerEntry& entry : corrector.correct(rows)) {
    if (at < get_time(entry.row.first()) || at > get_time(entry.row.last())) continue;
    if (!found || entry.has_run()) found = std::move(entry);
  }
  if (!found) return corrector.find_run(at);
  DK_TRY(mark_waiting(reader, job, {&*found, 1}));
  return found;
}

}  // namespace dkron::api
