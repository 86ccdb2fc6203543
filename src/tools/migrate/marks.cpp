#include "tools/migrate/marks.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "domain/model/imported_history.h"
#include "lib/base/text/go_text.h"

namespace dkron::migrate {
namespace {

using ScheduleKind = cron::Schedule::Kind;

constexpr std::array<std::string_view, 4> kStageNames{"", "leaving", "moved", "returning"};
constexpr Duration kHalfSecond = milliseconds(500);
// The least time that the writes get when the switch time cannot lie kLead ahead.
constexpr Duration kShortestLead = milliseconds(700);

model::Job with_mark(model::Job job, const Mark& mark) {
  if (!job.metadata) job.metadata.emplace();
  (*job.metadata)[kMarkKey] = std::string(kStageNames[static_cast<std::size_t>(mark.stage)]) + " " +
                              format_rfc3339(mark.at) + " " + format_rfc3339(mark.saved);
  return job;
}

std::optional<cron::Schedule> schedule_of(const model::Job& job) {
  auto schedule = model::parse_schedule(job, TimeZone::local());
  if (!schedule) return std::nullopt;
  return std::move(*schedule);
}

// The first scheduled time after `time`. An interval has the phase of the job's `next`.
Instant first_after(const model::Job& job, const cron::Schedule& schedule, Instant time) {
  if (schedule.kind() == ScheduleKind::After)
    return schedule.instant() > time ? schedule.instant() : Instant();
  if (schedule.kind() != ScheduleKind::Every || job.next.is_zero())
    return schedule.next_after(time);
  return model::newest_in_phase(job.next, schedule.interval(), time) + schedule.interval();
}

}  // namespace

Mark mark_of(const model::Job& job) {
  if (!job.metadata || !job.metadata->contains(kMarkKey)) return {};
  const auto words = go::fields(job.metadata->at(kMarkKey));
  if (words.size() != 3) return {};
  const auto* name = std::ranges::find(kStageNames, words[0]);
  const auto at = parse_rfc3339(words[1]);
  const auto saved = parse_rfc3339(words[2]);
  if (name == kStageNames.end() || !at || !saved) return {};
  const auto stage = static_cast<Stage>(name - kStageNames.begin());
  if (stage == Stage::Moved && !job.disabled) return {};
  return {stage, *at, *saved};
}

model::Job unmarked(model::Job job) {
  const Mark mark = mark_of(job);
  if (mark.stage != Stage::None) job.disabled = false;
  if (mark.stage == Stage::Leaving) job.expires_at = mark.saved;
  if (mark.stage == Stage::Returning) job.starts_at = mark.saved;
  if (job.metadata) job.metadata->erase(kTakerKey);
  if (job.metadata && job.metadata->erase(kMarkKey) > 0 && job.metadata->empty())
    job.metadata.reset();
  return job;
}

model::Job as_leaving(model::Job job, Instant at) {
  const Instant own = job.expires_at;
  if (job.starts_at > at) {
    job.disabled = true;  // It has nothing left to run, and must not expire before it starts.
  } else if (own.is_zero() || own > at) {
    job.expires_at = at;
  }
  return with_mark(std::move(job), {Stage::Leaving, at, own});
}

model::Job as_moved(model::Job job, Instant at) {
  job.disabled = true;
  return with_mark(std::move(job), {Stage::Moved, at});
}

model::Job as_returning(model::Job job, Instant at) {
  const Instant own = job.starts_at;
  if (!job.expires_at.is_zero() && job.expires_at < at) {
    job.disabled = true;  // As above, it must not start after it expires.
  } else {
    job.starts_at = std::max(own, at);
  }
  return with_mark(std::move(job), {Stage::Returning, at, own});
}

std::string taker_of(const model::Job& job) {
  return job.metadata && job.metadata->contains(kTakerKey) ? job.metadata->at(kTakerKey) : "";
}

model::Job taken_by(model::Job job, const std::string& cluster) {
  if (!cluster.empty()) (*job.metadata)[kTakerKey] = cluster;
  return job;
}

Instant switch_time_after(Instant now) {
  return now.floor_seconds() + kLead + kHalfSecond;
}

std::optional<Instant> choose_switch_time(const model::Job& job, Instant now) {
  const Instant usual = switch_time_after(now);
  const auto schedule = schedule_of(job);
  if (!schedule) return usual;
  // Any write restarts an interval on Dkron 4, so the job must expire before its next run there.
  if (schedule->kind() == ScheduleKind::Every && schedule->interval() > seconds(1)) {
    const Instant before_next = first_after(job, *schedule, now) - kHalfSecond;
    if (before_next - now < kShortestLead) return std::nullopt;
    return std::min(usual, before_next);
  }
  // Any write within the grace period runs the job again, unless it has already expired.
  if (schedule->kind() == ScheduleKind::After) {
    if (is_due_between(job, now - seconds(2), usual)) return std::nullopt;
    if (is_in_grace_period(job, now)) return now.floor_seconds() - kHalfSecond;
  }
  return usual;
}

bool is_due_between(const model::Job& job, Instant from, Instant until) {
  const auto schedule = schedule_of(job);
  const Instant first = schedule ? first_after(job, *schedule, from) : Instant();
  return !first.is_zero() && first <= until;
}

bool is_in_grace_period(const model::Job& job, Instant now) {
  const auto schedule = schedule_of(job);
  return schedule && schedule->kind() == ScheduleKind::After && schedule->instant() <= now &&
         now - schedule->instant() <= schedule->grace();
}

}  // namespace dkron::migrate
