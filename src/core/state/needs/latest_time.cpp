#include "core/state/needs/latest_time.h"

#include <algorithm>
#include <utility>

#include "core/state/backfill/backfill_plan.h"
#include "core/state/backfill/past_days.h"
#include "core/state/calendars/calendars.h"
#include "core/state/definitions/job_versions.h"
#include "core/state/needs/results.h"
#include "core/state/reasons.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/cron/following.h"
#include "lib/cron/time_range.h"

namespace dkron::state {
namespace {

using store::LedgerRow;

// What the rows say: the latest time is in this range, if it is anywhere.
struct TimeBounds {
  LatestTime known{};  // At the start of the range.
  Instant until{};
  // Set if later times of the range have no ledger row: why they did not run.
  std::optional<LedgerRow::Reason> gap{};
};

// The last moment after `after` and up to `to` at which the job was disabled; zero if none.
Result<Instant> find_disabled_until(const store::Reader& reader, const store::JobDefinition& job,
                                    Instant after, Instant to) {
  if (model::get_time(job.changed_at()) < after || !job.has_changed_at())
    return job.disabled() ? to : Instant();
  DK_ASSIGN(const auto versions, list_versions(reader, job.name()));
  Instant end = to;
  for (const JobVersion& version : versions) {
    if (version.changed_at <= to && version.job.disabled && end > after) return end;
    end = std::min(end, version.changed_at);
  }
  return Instant();
}

LatestTime time_of_row(const LedgerRow& row, const store::Time& time) {
  const LedgerRow::Reason reason = row.group() == 0 ? row.reason() : LedgerRow::NONE;
  return {.time = model::get_time(time),
          .is_pending = has_trait(reason, kStillWaits),
          .reason = reason};
}

Result<TimeBounds> read_time_bounds(const store::Reader& reader, const FoundJob& job, Instant from,
                                    Instant to) {
  const std::uint64_t uid = job.state.uid();
  const Instant next = model::get_time(job.state.next());
  if (!next.is_zero() && next <= to) return TimeBounds{{.time = next, .is_pending = true}, to};
  DK_ASSIGN(const Instant last, find_latest_row_time(reader, "l/", uid, to));
  if (last < to) {
    DK_ASSIGN(const auto range, find_outcome(reader, uid, to));
    if (range) return TimeBounds{time_of_row(*range, range->first()), to};
  }
  DK_ASSIGN(const auto row, read_message<LedgerRow>(reader, store::keys::ledger(uid, last)));
  DK_ASSIGN(const Instant backfilled, find_latest_row_time(reader, "e/", uid, to));
  DK_ASSIGN(const Instant disabled_until, find_disabled_until(reader, job.definition, last, to));
  const auto gap = disabled_until > from ? LedgerRow::DISABLED : LedgerRow::NONE;
  // The job may not have had its schedule then, or the ledger may have been trimmed.
  if (backfilled > last || last < from)
    return TimeBounds{{.time = std::max(backfilled, last)}, to, gap};
  return TimeBounds{time_of_row(row, row.last()), std::max(last, disabled_until), gap};
}

void advance_by_schedule(const model::Job& job, const cron::Schedule& schedule,
                         const TimeBounds& bounds, Instant from, LatestTime* latest) {
  Instant first = latest->time;
  if (bounds.gap) {
    first = first_time_from(std::max({from, first + nanoseconds(1), job.starts_at}), job, schedule);
    if (first.is_zero() || first > bounds.until) return;
    *latest = {.reason = *bounds.gap};
  }
  latest->time = cron::newest_due(schedule, first, bounds.until);
}

}  // namespace

Result<std::optional<LatestTime>> find_latest_time(const store::Reader& reader, const FoundJob& job,
                                                   Instant from, Instant to, const TimeZone* zone) {
  DK_ASSIGN(const TimeBounds bounds, read_time_bounds(reader, job, from, to));
  LatestTime latest = bounds.known;
  std::optional<cron::Schedule> schedule;
  model::Job scheduled;
  if (zone != nullptr) {
    scheduled = model::to_job(job.definition, job.state);
    DK_TRY(read_days(reader, &scheduled));
    auto parsed = read_past_days(reader, from, to, &scheduled).and_then([&] {
      return model::parse_schedule(scheduled, *zone);
    });
    if (parsed) schedule = std::move(*parsed);
  }
  if (bounds.until > latest.time) {
    if (!schedule) return std::nullopt;
    advance_by_schedule(scheduled, *schedule, bounds, from, &latest);
  }
  if (latest.time < from) return LatestTime();
  latest.end = to;
  if (schedule) {
    const Instant next = cron::following(*schedule, latest.time);
    latest.end = next.is_zero() ? Instant::from_unix(Instant::kLastSeconds)
                                : std::max(to, next - nanoseconds(1));
  }
  return latest;
}

}  // namespace dkron::state
