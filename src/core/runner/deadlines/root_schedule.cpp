#include "core/runner/deadlines/root_schedule.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/state/calendars/calendars.h"
#include "core/state/reasons.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/cron/following.h"

namespace dkron::runner {

RootSchedule::RootSchedule(const store::Reader& reader, model::Job job, cron::Schedule schedule,
                           Instant unchanged_since)
    : reader_(&reader),
      job_(std::move(job)),
      schedule_(std::move(schedule)),
      unchanged_since_(unchanged_since) {}

Result<RootSchedule> RootSchedule::read(const store::Reader& reader, const state::FoundJob& root,
                                        const TimeZone& server_zone) {
  model::Job job = model::to_job(root.definition, root.state);
  DK_TRY(state::read_days(reader, &job));
  DK_ASSIGN(auto schedule, model::parse_or_estimate_schedule(job, server_zone));
  Instant since = model::get_time(root.definition.changed_at());
  for (const auto* names : {&job.only_on, &job.not_on}) {
    for (const std::string& name : *names) {
      DK_ASSIGN(const auto calendar,
                state::read_message<store::Calendar>(reader, store::keys::calendar(name)));
      since = std::max(since, model::get_time(calendar.changed_at()));
    }
  }
  // The work is still expected, whoever has disabled the root, while a deadline is watched.
  if (job.disabled) {
    job.disabled = false;
    job.next = model::next_activation(job, schedule, std::max(since, job.last_instant));
  }
  return RootSchedule(reader, std::move(job), std::move(schedule), since);
}

// `known` is any scheduled time. It gives @every its phase.
Instant RootSchedule::first_after(Instant time, Instant known) const {
  if (schedule_.kind() != cron::Schedule::Kind::Every) return cron::following(schedule_, time);
  const Duration ahead = (known - time) % schedule_.interval();
  return time + (ahead > Duration(0) ? ahead : ahead + schedule_.interval());
}

Result<std::vector<RootSchedule::Range>> RootSchedule::list_decided(Instant after) const {
  std::vector<Range> ranges;
  if (job_.last_instant <= after) return ranges;
  Instant oldest;
  DK_TRY(state::scan_prefix<store::LedgerRow>(
      *reader_, store::keys::ledger_of(job_.uid), [&](std::string_view, const auto& row) {
        const Instant last = model::get_time(row.last());
        if (oldest.is_zero() && last < job_.last_instant)
          ranges.push_back({last, job_.last_instant});
        oldest = model::get_time(row.first());
        ranges.push_back({oldest, last, state::has_trait(row.reason(), state::kOutsidePeriod)});
        return oldest > after;
      }));
  // Older rows may have been trimmed.
  if (oldest.is_zero() || oldest > after)
    ranges.push_back({Instant(), oldest.is_zero() ? job_.last_instant : oldest});
  std::ranges::reverse(ranges);
  return ranges;
}

Duration RootSchedule::gap_before(Instant time) const {
  if (schedule_.kind() != cron::Schedule::Kind::Fields) return Duration(0);
  const auto offset_at = [this](Instant at) {
    return seconds(schedule_.zone().to_civil(at - schedule_.delay()).utc_offset_seconds);
  };
  return offset_at(time) - offset_at(time - nanoseconds(1));
}

bool RootSchedule::is_lost_in_gap(Instant time) const {
  if (!follows_gap(time)) return false;
  const Instant before = time - nanoseconds(1);
  // A job that runs every hour loses no work: the clocks only give its next run another name.
  const Instant next = schedule_.next_after(before);
  if (!next.is_zero() && next < time + gap_before(time)) return false;
  model::Job lossless = job_;
  lossless.dst_policy = to_string(cron::DstPolicy::RunOnceAfterGap);
  const auto schedule = model::parse_schedule(lossless, schedule_.zone());
  return schedule && schedule->next_after(before) == time;
}

Result<std::vector<Instant>> RootSchedule::list_times(Instant after, Instant now,
                                                      std::size_t limit) const {
  if (job_.starts_at > after) after = job_.starts_at - nanoseconds(1);
  DK_ASSIGN(auto times, list_scheduled(after, now, limit));
  if (schedule_.kind() != cron::Schedule::Kind::Fields) return times;
  // If the schedule has ended, its last time may still be a lost one.
  const bool has_ended = times.empty() || (times.back() <= now && times.size() < limit);
  Instant end = has_ended ? now + hours(24 * 366) : times.back();
  if (!job_.expires_at.is_zero()) end = std::min(end, job_.expires_at);
  Instant change = std::max(after, unchanged_since_) - schedule_.delay();
  while (schedule_.zone().next_transition(change, &change) && change + schedule_.delay() <= end) {
    const Instant time = change + schedule_.delay();
    const auto place = std::ranges::lower_bound(times, time);
    if ((place == times.end() || *place != time) && is_lost_in_gap(time)) times.insert(place, time);
  }
  const auto due = static_cast<std::size_t>(std::ranges::upper_bound(times, now) - times.begin());
  times.resize(std::min({times.size(), due + 1, limit}));
  return times;
}

Result<std::vector<Instant>> RootSchedule::list_scheduled(Instant after, Instant now,
                                                          std::size_t limit) const {
  DK_ASSIGN(const auto decided, list_decided(after));
  std::vector<Range> excluded;
  std::ranges::copy_if(decided, std::back_inserter(excluded), &Range::is_excluded);
  std::vector<Instant> times;
  // False once the list is complete.
  const auto add = [&](Instant time) {
    if (time <= after) return true;
    if (!job_.expires_at.is_zero() && time > job_.expires_at) return false;
    for (const Range& range : excluded) {
      if (time < range.first || time > range.last) continue;
      after = range.last;
      return true;
    }
    times.push_back(after = time);
    return time <= now && times.size() < limit;
  };
  for (const Range& range : decided) {
    if (!add(range.first)) return times;
    // A range can span an edit, and the present schedule says nothing about the part before that.
    while (after < range.last) {
      const Instant time = first_after(std::max(after, unchanged_since_), range.last);
      if (!add(time.is_zero() ? range.last : std::min(time, range.last))) return times;
    }
  }
  Instant time = job_.next;
  while (!time.is_zero() && add(time)) time = first_after(after, job_.next);
  return times;
}

}  // namespace dkron::runner
