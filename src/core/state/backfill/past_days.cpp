#include "core/state/backfill/past_days.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "core/state/calendars/calendars.h"
#include "domain/model/calendars/dates.h"
#include "domain/model/calendars/ical_events.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"

namespace dkron::state {
namespace {

// For all calendars of a job together.
constexpr Duration kPastExpansionLimit = seconds(5);
// A job's days are those of its time zone, before the jitter.
constexpr std::int32_t kDayMargin = 2;

using Deadline = std::chrono::steady_clock::time_point;

Result<cron::Days> calendar_days_in(cron::DayRange wanted, const store::Calendar& calendar,
                                    Deadline deadline) {
  const auto recurrence = get_recurrence(calendar);
  const std::int32_t listed_from = model::first_day_of_year(
      model::day_of_second(model::get_time(calendar.changed_at()).unix_seconds()), -1);
  if (!recurrence || wanted.first >= listed_from) return get_days(calendar);
  if (calendar.changed_by() == kCalendarExtension && wanted.first + kDayMargin + 1 < listed_from) {
    return invalid("it does not reach back before " + model::date_text(listed_from) +
                   "; start the range later, or save the calendar again");
  }
  DK_ASSIGN(const auto zone, TimeZone::load(recurrence->timezone));
  DK_ASSIGN(const auto file, model::read_ical_events(recurrence->events, zone));
  wanted.last = std::min(wanted.last, listed_from);
  DK_ASSIGN(const auto past, model::expand_ical_events(file.events, wanted, deadline));
  return get_days(calendar).with(past.days);
}

Result<cron::Days> joined_days_in(cron::DayRange wanted, const std::vector<std::string>& names,
                                  const store::Reader& reader, Deadline deadline) {
  cron::Days all;
  for (const std::string& name : names) {
    DK_ASSIGN(const auto calendar, find_calendar(reader, name));
    if (!calendar) continue;
    const auto days = calendar_days_in(wanted, *calendar, deadline);
    if (!days) return invalid("calendar " + name + ": " + days.error().message);
    all = all.with(*days);
  }
  return all;
}

}  // namespace

Result<void> read_past_days(const store::Reader& reader, Instant from, Instant to,
                            model::Job* job) {
  if (job->only_on.empty() && job->not_on.empty()) return {};
  const std::int32_t margin = kDayMargin + (job->moves_closed_times() ? cron::kMoveLimitDays : 0);
  const cron::DayRange wanted{model::day_of_second(from.unix_seconds()) - margin,
                              model::day_of_second(to.unix_seconds()) + margin};
  const Deadline deadline = std::chrono::steady_clock::now() + kPastExpansionLimit;
  DK_ASSIGN(const auto only, joined_days_in(wanted, job->only_on, reader, deadline));
  DK_ASSIGN(const auto never, joined_days_in(wanted, job->not_on, reader, deadline));
  job->days = std::make_shared<const cron::Days>(
      (job->only_on.empty() ? cron::Days::all() : only).without(never));
  return {};
}

}  // namespace dkron::state
