#include "core/state/owed/owed_rows.h"

#include <algorithm>
#include <utility>

#include "core/state/runs/ledger_notes.h"
#include "core/state/typed_rows.h"
#include "domain/model/jobs/job_defaults.h"
#include "domain/model/rows.h"

namespace dkron::state {

std::string owed_rows_of(std::uint64_t uid) {
  return note_key(kOwedRows, uid);
}

std::string owed_closures_key(std::uint64_t uid) {
  return note_key(kOwedClosureRows, uid);
}

bool was_closed(const store::OwedClosures& closures, std::int64_t first, std::int64_t last) {
  return std::ranges::any_of(closures.list(), [first, last](const auto& closure) {
    return closure.first() <= last && first <= closure.last();
  });
}

Result<bool> was_dismissed(const store::Reader& reader, std::uint64_t uid, std::int64_t time) {
  DK_ASSIGN(const auto closures, read_message<store::OwedClosures>(reader, owed_closures_key(uid)));
  if (std::ranges::none_of(closures.list(), [time](const auto& closure) {
        return !closure.is_mark() && closure.first() <= time && time <= closure.last();
      }))
    return false;
  // A dismissal by cause can leave times within its period.
  DK_ASSIGN(const auto entry, find_owed_around(reader, uid, time));
  return !entry.has_value();
}

std::string owed_position(OwedEntry::Kind kind, std::int64_t last) {
  std::string position(1, static_cast<char>(kind));
  const bool is_only_one = kind == OwedEntry::LATEST || kind == OwedEntry::MERGED;
  store::keys::append_u64(
      &position, is_only_one ? 0 : static_cast<std::uint64_t>(std::max<std::int64_t>(last, 0)));
  return position;
}

std::string owed_key(std::uint64_t uid, const OwedEntry& entry) {
  return owed_rows_of(uid) + owed_position(entry.kind(), entry.last());
}

bool must_each_succeed(const store::JobDefinition& definition) {
  if (!definition.must_succeed().empty()) return definition.must_succeed() == "each";
  if (definition.missed_runs().policy() == store::MissedRuns::ALL) return true;
  const bool is_child = !definition.parent_job().empty() || !definition.parents().empty();
  return definition.has_version12_defaults() && model::recurs(is_child, definition.schedule()) &&
         model::any_names_scheduled_time(definition.executor_config().entries());
}

bool is_valid(const OwedEntry& entry) {
  if (!OwedEntry::Kind_IsValid(entry.kind()) || entry.count() == 0 || entry.first() < 0 ||
      entry.last() < entry.first() || entry.last() == INT64_MAX)
    return false;
  if (entry.kind() != OwedEntry::TIMES) return true;
  const std::int64_t length = entry.last() - entry.first();
  if (entry.count() == 1) return length == 0;
  return entry.interval_ns() > 0 && length % entry.interval_ns() == 0 &&
         static_cast<std::uint64_t>(length / entry.interval_ns()) == entry.count() - 1;
}

bool is_root_repeat(const OwedEntry& entry) {
  return entry.is_root_only() && entry.is_separate() && entry.kind() == OwedEntry::TIMES;
}

bool is_uncertain(const OwedEntry& entry) {
  return entry.is_lost() || entry.is_stale();
}

bool needs_consent(const OwedEntry& entry) {
  return is_uncertain(entry) || (entry.is_partial() && entry.done_nodes().empty());
}

std::string_view cause_name(const OwedEntry& entry) {
  if (is_uncertain(entry)) return "may_have_run";
  if (entry.cause() == OwedEntry::MISSED) return "missed";
  return entry.cause() == OwedEntry::CANCELED ? "canceled" : "failed";
}

std::int64_t time_to_finish(const OwedEntry& entry) {
  return entry.kind() == OwedEntry::LATEST ? entry.last() : entry.first();
}

std::uint64_t count_times_to_finish(const OwedEntry& entry) {
  return entry.kind() == OwedEntry::LATEST ? 1 : entry.count();
}

std::optional<OwedEntry> times_within(const OwedEntry& entry, std::int64_t from, std::int64_t to) {
  if (from <= time_to_finish(entry) && entry.last() <= to) return entry;
  if (entry.kind() != OwedEntry::TIMES || entry.count() == 1 || from > entry.last() ||
      to < entry.first())
    return std::nullopt;
  const std::int64_t interval = entry.interval_ns();
  const std::int64_t first =
      entry.last() - (entry.last() - std::max(from, entry.first())) / interval * interval;
  const std::int64_t last =
      entry.first() + (std::min(to, entry.last()) - entry.first()) / interval * interval;
  if (last < first) return std::nullopt;
  OwedEntry part = entry;
  part.set_first(first);
  part.set_last(last);
  part.set_count(static_cast<std::uint64_t>((last - first) / interval) + 1);
  if (first == last) part.clear_interval_ns();
  return part;
}

void count_owed(const OwedEntry& entry, bool is_added, store::JobState::Owed* totals) {
  const auto changed = [is_added]<class Count>(Count total, Count part) -> Count {
    return is_added ? total + part : total - std::min(total, part);
  };
  const std::uint64_t times = entry.count();
  totals->set_entries(changed(totals->entries(), 1U));
  totals->set_steps(changed(totals->steps(), std::uint64_t{entry.steps()}));
  if (is_uncertain(entry)) {
    totals->set_uncertain_times(changed(totals->uncertain_times(), times));
  } else if (entry.cause() == OwedEntry::MISSED) {
    totals->set_missed_times(changed(totals->missed_times(), times));
  } else {
    totals->set_failed_times(changed(totals->failed_times(), times));
  }
  if (entry.kind() == OwedEntry::UNLISTED) totals->set_unlisted(changed(totals->unlisted(), 1U));
  if (entry.progress() != OwedEntry::IDLE) totals->set_requested(changed(totals->requested(), 1U));
}

Result<void> visit_owed(const store::Reader& reader, std::uint64_t uid, const std::string& from,
                        const std::function<bool(OwedEntry&&)>& visit) {
  const std::string rows = owed_rows_of(uid);
  return scan_rows<OwedEntry>(
      reader, rows + from, store::keys::end_of(rows),
      [&visit](std::string_view, OwedEntry&& entry) { return visit(std::move(entry)); });
}

Result<std::optional<OwedEntry>> find_owed_from(const store::Reader& reader, std::uint64_t uid,
                                                OwedEntry::Kind kind, std::int64_t time) {
  const std::string position = owed_position(kind, time);
  if (kind == OwedEntry::LATEST || kind == OwedEntry::MERGED) {
    DK_ASSIGN(auto only, find_message<OwedEntry>(reader, owed_rows_of(uid) + position));
    if (only && only->last() < time) only.reset();
    return only;
  }
  std::optional<OwedEntry> found;
  DK_TRY(visit_owed(reader, uid, position, [&found, kind](OwedEntry&& entry) {
    if (entry.kind() == kind) found = std::move(entry);
    return false;
  }));
  return found;
}

Result<std::optional<OwedEntry>> find_owed_time(const store::Reader& reader, std::uint64_t uid,
                                                std::int64_t time) {
  for (const OwedEntry::Kind kind : {OwedEntry::TIMES, OwedEntry::LATEST}) {
    DK_ASSIGN(auto entry, find_owed_from(reader, uid, kind, time));
    if (entry && times_within(*entry, time, time)) return entry;
  }
  return std::nullopt;
}

Result<std::optional<OwedEntry>> find_owed_around(const store::Reader& reader, std::uint64_t uid,
                                                  std::int64_t time) {
  DK_ASSIGN(auto listed, find_owed_time(reader, uid, time));
  if (listed) return listed;
  for (const OwedEntry::Kind kind : {OwedEntry::UNLISTED, OwedEntry::LATEST, OwedEntry::MERGED}) {
    DK_ASSIGN(auto entry, find_owed_from(reader, uid, kind, time));
    if (entry && entry->first() <= time) return entry;
  }
  return std::nullopt;
}

Result<std::optional<OwedEntry>> find_owed_need(const store::Reader& reader,
                                                const store::NeedStatus& need) {
  if (!need.has_time()) return std::nullopt;
  DK_ASSIGN(const auto root,
            find_job_rows(reader, need.root().empty() ? need.need().job() : need.root()));
  if (!root) return std::nullopt;
  return find_owed_around(reader, root->state.uid(), model::get_time(need.time()).unix_nanos());
}

Result<std::optional<OwedEntry>> find_requested(const store::Reader& reader,
                                                const store::JobState& job) {
  std::optional<OwedEntry> found;
  if (job.owed().requested() == 0) return found;
  DK_TRY(visit_owed(reader, job.uid(), job.owed().requested_from(), [&found](OwedEntry&& entry) {
    if (entry.progress() != OwedEntry::IDLE) found = std::move(entry);
    return !found;
  }));
  return found;
}

}  // namespace dkron::state
