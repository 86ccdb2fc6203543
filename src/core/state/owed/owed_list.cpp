#include "core/state/owed/owed_list.h"

#include <algorithm>
#include <string>

#include "core/state/pipelines/pipeline_rows.h"

namespace dkron::state {
namespace {

bool have_same_cause(const OwedEntry& a, const OwedEntry& b) {
  return a.run() == 0 && b.run() == 0 && a.pipeline_run() == 0 && b.pipeline_run() == 0 &&
         !a.has_root_success() && a.cause() == b.cause() && a.reason() == b.reason() &&
         a.blocked_by_job() == b.blocked_by_job() && a.progress() == b.progress() &&
         a.is_lost() == b.is_lost() && a.is_stale() == b.is_stale() &&
         a.is_separate() == b.is_separate() && a.is_root_only() == b.is_root_only();
}

}  // namespace

Result<std::optional<OwedList>> OwedList::open(Txn& txn, std::uint64_t uid) {
  DK_ASSIGN(auto job, txn.find_job(uid));
  if (!job) return std::nullopt;
  return std::optional(OwedList(txn, std::move(*job)));
}

Result<void> OwedList::edit_later(Txn& txn, std::uint64_t uid,
                                  std::function<Result<void>(OwedList&)> edit) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kOwedVersion) return {};
  txn.defer([uid, edit = std::move(edit)](Txn& later) -> Result<void> {
    DK_ASSIGN(auto list, open(later, uid));
    if (!list) return {};
    DK_TRY(edit(*list));
    return list->save();
  });
  return {};
}

store::JobState& OwedList::edit_state() {
  has_changed_ = true;
  return job_.state;
}

Result<void> OwedList::put(const OwedEntry& entry) {
  DK_ASSERT(is_valid(entry));
  const std::string key = owed_key(uid(), entry);
  DK_ASSIGN(const auto earlier, txn_->find<OwedEntry>(key));
  if (earlier) DK_TRY(erase(*earlier));
  store::JobState::Owed& totals = *edit_state().mutable_owed();
  const std::string position = owed_position(entry.kind(), entry.last());
  if (entry.progress() != OwedEntry::IDLE &&
      (totals.requested() == 0 || position < totals.requested_from()))
    totals.set_requested_from(position);
  count_owed(entry, true, &totals);
  txn_->put(key, entry);
  return keep_pipeline(entry.pipeline_run(), true);
}

Result<void> OwedList::erase(const OwedEntry& entry) {
  count_owed(entry, false, edit_state().mutable_owed());
  txn_->batch().erase(owed_key(uid(), entry));
  return keep_pipeline(entry.pipeline_run(), false);
}

Result<void> OwedList::keep_pipeline(std::int64_t id, bool is_kept) {
  if (id == 0) return {};
  DK_ASSIGN(auto run, find_pipeline(reader(), pipeline_root(uid(), id)));
  if (!run || run->is_owed() == is_kept) return {};
  // After a recovery, a time can be both the last of the LATEST entry and an entry of its own.
  for (const auto kind : {OwedEntry::TIMES, OwedEntry::LATEST}) {
    if (is_kept || !run->has_scheduled_at()) break;
    const std::int64_t time = model::get_time(run->scheduled_at()).unix_nanos();
    DK_ASSIGN(const auto other,
              txn_->find<OwedEntry>(owed_rows_of(uid()) + owed_position(kind, time)));
    if (other && other->pipeline_run() == id) return {};
  }
  run->set_is_owed(is_kept);
  txn_->put(pipeline_key(run->root()), *run);
  return {};
}

Result<std::vector<OwedEntry>> OwedList::take(
    OwedEntry::Kind kind, std::int64_t first, std::int64_t last,
    const std::function<bool(const OwedEntry&)>& matches) {
  std::vector<OwedEntry> found;
  std::vector<OwedEntry> taken;
  if (!job_.state.has_owed()) return taken;
  DK_TRY(visit_owed(reader(), uid(), owed_position(kind, first), [&](OwedEntry&& entry) {
    if (entry.kind() != kind || entry.first() > last) return false;
    const bool is_last = entry.last() >= last;
    if (!matches || matches(entry)) found.push_back(std::move(entry));
    return !is_last;
  }));
  for (const OwedEntry& entry : found) {
    auto part = times_within(entry, first, last);
    if (!part) continue;
    DK_TRY(erase(entry));
    if (kind == OwedEntry::TIMES) {
      for (const auto& rest : {times_within(entry, 0, part->first() - 1),
                               times_within(entry, part->last() + 1, INT64_MAX)}) {
        if (rest) DK_TRY(put(*rest));
      }
    }
    taken.push_back(std::move(*part));
  }
  return taken;
}

Result<bool> OwedList::extend(const OwedEntry& times, std::int64_t previous) {
  const std::int64_t gap = times.first() - previous;
  if (previous == 0 || gap <= 0) return false;
  const std::string key = owed_rows_of(uid()) + owed_position(OwedEntry::TIMES, previous);
  DK_ASSIGN(const auto earlier, txn_->find<OwedEntry>(key));
  const auto fits = [gap](const OwedEntry& one) {
    return one.count() == 1 || one.interval_ns() == gap;
  };
  if (!earlier || !have_same_cause(*earlier, times) || !fits(*earlier) || !fits(times))
    return false;
  DK_ASSIGN(const auto later, find_owed_from(reader(), uid(), OwedEntry::TIMES, previous + 1));
  if (later) return false;
  OwedEntry both = times;
  both.set_first(earlier->first());
  both.set_interval_ns(gap);
  both.set_count(earlier->count() + times.count());
  DK_TRY(erase(*earlier));
  DK_TRY(put(both));
  return true;
}

// The time lies between two times of an entry, as one of another schedule can.
Result<void> OwedList::insert_between(const OwedEntry& time) {
  DK_ASSIGN(const auto around, find_owed_from(reader(), uid(), OwedEntry::TIMES, time.first()));
  DK_ASSERT(around.has_value());
  DK_ASSIGN(const auto earlier, take(OwedEntry::TIMES, around->first(), time.first()));
  for (const OwedEntry& part : earlier) DK_TRY(put(part));
  return put(time);
}

Result<void> OwedList::add_times(OwedEntry times, std::int64_t previous) {
  DK_ASSERT(times.kind() == OwedEntry::TIMES);
  DK_ASSIGN(const bool is_extended, extend(times, previous));
  if (is_extended) return {};
  for (;;) {
    DK_ASSIGN(const auto next, find_owed_from(reader(), uid(), OwedEntry::TIMES, times.first()));
    if (!next || next->first() > times.last()) return put(times);
    if (const auto before = times_within(times, 0, next->first() - 1)) DK_TRY(put(*before));
    for (auto inside = times_within(times, next->first(), next->last()); inside;
         inside = times_within(*inside, inside->first() + 1, INT64_MAX)) {
      const std::int64_t time = inside->first();
      const auto one = times_within(*inside, time, time);
      if (one && !times_within(*next, time, time)) DK_TRY(insert_between(*one));
    }
    auto after = times_within(times, next->last() + 1, INT64_MAX);
    if (!after) return {};
    times = std::move(*after);
  }
}

Result<void> OwedList::merge_into_counted(const OwedEntry& entry) {
  DK_ASSIGN(const auto earlier, find_owed_from(reader(), uid(), OwedEntry::MERGED));
  OwedEntry merged = earlier.value_or(OwedEntry());
  merged.set_kind(OwedEntry::MERGED);
  merged.set_first(earlier ? std::min(earlier->first(), entry.first()) : entry.first());
  merged.set_last(std::max(merged.last(), entry.last()));
  merged.set_count(merged.count() + entry.count());
  merged.set_count_is_minimum(merged.count_is_minimum() || entry.count_is_minimum());
  merged.set_is_lost(merged.is_lost() || is_uncertain(entry));
  merged.set_cause(entry.cause());
  return put(merged);
}

Result<void> OwedList::save() {
  if (!has_changed_) return {};
  store::JobState& state = job_.state;
  std::string from;  // A scan from the start would pass over every erased row again.
  while (state.owed().entries() > kOwedEntriesLimit || state.owed().steps() > kOwedStepsLimit) {
    std::optional<OwedEntry> oldest;
    DK_TRY(visit_owed(reader(), uid(), from, [&oldest](OwedEntry&& entry) {
      if (entry.kind() < OwedEntry::LATEST) oldest = std::move(entry);
      return false;
    }));
    if (!oldest) break;
    from = owed_position(oldest->kind(), oldest->last());
    DK_TRY(erase(*oldest));
    DK_TRY(merge_into_counted(*oldest));
  }
  if (state.owed().entries() == 0) {
    state.clear_owed();
  } else if (state.owed().requested() == 0) {
    state.mutable_owed()->clear_requested_from();
  }
  txn_->put_state(job_.definition, &state);
  has_changed_ = false;
  return {};
}

}  // namespace dkron::state
