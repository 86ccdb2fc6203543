// Calendars as people write them: a list of dates, as JSON or plain text, or what calendar programs
// export.
//
// Free functions that may take seconds: worker threads only. Errors are InvalidArgument with a
// cause for people.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/time_zone.h"
#include "lib/cron/days.h"

namespace dkron::model {

inline constexpr std::size_t kCalendarRangesLimit = 4'096;

// The events of a calendar that recur beyond its last expanded day.
struct Recurrence {
  std::string events;    // iCalendar text.
  std::string timezone;  // For times in UTC.
  std::int32_t expanded_until = 0;
};

struct Calendar {
  cron::Days days;
  std::optional<Recurrence> recurrence{};
  std::vector<std::string> warnings{};
  bool is_complete = false;  // Its last day is meant to be the last.
};

// Reads {"dates": ["2026-12-25", "2026-12-28..2026-12-31"]}, the same dates as plain text, or
// iCalendar, whose events cover whole days. Events have the days of their own zone; times in UTC
// those of the calendar's (X-WR-TIMEZONE), else of `zone`. Recurring events are expanded from the
// year before `now` for up to 100 years.
Result<Calendar> parse_calendar(std::string_view bytes, Instant now,
                                const TimeZone& zone = TimeZone::local());

// Whether less than a year of the recurring events is left.
bool needs_extension(const Recurrence& recurrence, Instant now);
// Expands the recurring events from `now`, and drops the days before last year.
Result<Calendar> extend_calendar(const cron::Days& days, const Recurrence& recurrence, Instant now);

// The JSON fields "dates" and, if they are set, "complete" and "recurrence". parse_calendar() reads
// them.
void write_calendar_fields(JsonWriter& json, const cron::Days& days,
                           const std::optional<Recurrence>& recurrence, bool is_complete = false);

}  // namespace dkron::model
