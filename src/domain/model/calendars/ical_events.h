// The events of iCalendar text, and the days that they cover.
//
// Pure functions, thread-safe. Errors name the line.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "domain/model/calendars/recurrence_rule.h"
#include "lib/base/time_zone.h"
#include "lib/cron/days.h"

namespace dkron::model {

// Times are seconds on the event's own clock, counted like Unix time.
struct IcalEvent {
  struct Period {
    std::int64_t start = 0;
    std::int64_t length = 0;
  };
  struct Rule {
    RecurrenceRule rule;
    std::string text;
    std::optional<std::int32_t> last_day;  // On which an occurrence may start.
  };

  std::size_t line = 0;
  Period first;
  std::optional<TimeZone> utc_days_of{};  // If its clock is UTC: the zone whose days count.
  std::vector<Rule> rules{};
  std::vector<Period> added{};
  std::set<std::int32_t> excluded_days{};  // No occurrence starts on them.
};

struct IcalEvents {
  std::vector<IcalEvent> events;
  std::vector<std::string> warnings;
};

// `zone` is for times in UTC, unless the calendar names its own.
Result<IcalEvents> read_ical_events(std::string_view text, const TimeZone& zone);

struct IcalExpansion {
  cron::Days days;
  // iCalendar text with the rules that continue after the window; empty if there are none.
  std::string unfinished;
  std::vector<std::string> warnings;
};

// `window` limits only the occurrences of rules. Fails when it is still working at `deadline`.
Result<IcalExpansion> expand_ical_events(const std::vector<IcalEvent>& events,
                                         cron::DayRange window,
                                         std::chrono::steady_clock::time_point deadline);

}  // namespace dkron::model
