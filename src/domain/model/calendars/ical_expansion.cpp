// The days of iCalendar events (see ical_events.h).
#include <algorithm>
#include <utility>

#include "domain/model/calendars/dates.h"
#include "domain/model/calendars/ical_events.h"
#include "domain/model/calendars/ical_lines.h"

namespace dkron::model {
namespace {

// Dates are written with four digits.
constexpr cron::DayRange kWritableDays{-719'162, 2'932'896};
// Ranges are merged whenever this many have been collected, which bounds the memory.
constexpr std::size_t kUnmergedRanges = 100'000;
constexpr std::size_t kRecurrenceLimitBytes = std::size_t{128} * 1024;

std::string ical_time_text(std::int64_t second) {
  std::string text = format_rfc3339(Instant::from_unix(second)).substr(0, 19);
  std::erase_if(text, [](char c) { return c == '-' || c == ':'; });
  return text;
}

// A calendar with only this rule of the event, and none of its descriptions.
std::string rule_as_calendar(const IcalEvent& event, const IcalEvent::Rule& rule) {
  std::string text = "BEGIN:VCALENDAR\n";
  if (event.utc_days_of) text += "X-WR-TIMEZONE:" + event.utc_days_of->name() + "\n";
  text += "BEGIN:VEVENT\nDTSTART:" + ical_time_text(event.first.start) +
          (event.utc_days_of ? "Z" : "") + "\nDURATION:PT" + std::to_string(event.first.length) +
          "S\nRRULE:" + rule.text + "\n";
  for (const std::int32_t day : event.excluded_days)
    text += "EXDATE:" + ical_time_text(day * kSecondsPerDay) + "\n";
  return text + "END:VEVENT\nEND:VCALENDAR\n";
}

void add_occurrence(const IcalEvent& event, IcalEvent::Period period,
                    std::vector<cron::DayRange>* ranges) {
  if (event.excluded_days.contains(day_of_second(period.start))) return;
  const auto day = [&event](std::int64_t second) {
    if (event.utc_days_of) second = local_seconds(*event.utc_days_of, second);
    return std::clamp(day_of_second(second), kWritableDays.first, kWritableDays.last);
  };
  // The end is the first moment that does not belong to the event.
  ranges->push_back(
      {day(period.start), day(period.start + std::max<std::int64_t>(period.length - 1, 0))});
}

}  // namespace

Result<IcalExpansion> expand_ical_events(const std::vector<IcalEvent>& events,
                                         cron::DayRange window,
                                         std::chrono::steady_clock::time_point deadline) {
  IcalExpansion expansion;
  std::vector<cron::DayRange> ranges;
  const auto warn = [&expansion](const IcalEvent& event, const std::string& text) {
    expansion.warnings.push_back("line " + std::to_string(event.line) + ": " + text);
  };
  for (const IcalEvent& event : events) {
    if (event.rules.empty()) add_occurrence(event, event.first, &ranges);
    for (const IcalEvent::Period& period : event.added) add_occurrence(event, period, &ranges);
    const std::int32_t start = day_of_second(event.first.start);
    // An occurrence that starts earlier may reach into the window.
    const std::int32_t first = window.first - day_of_second(event.first.length) - 1;
    for (const IcalEvent::Rule& rule : event.rules) {
      if (std::chrono::steady_clock::now() > deadline)
        return invalid("the recurring events cannot be expanded within 5 seconds; use fewer rules");
      const std::int32_t last = std::min(window.last, rule.last_day.value_or(window.last));
      if (last < first) continue;
      std::optional<std::int32_t> earliest;
      const auto continues = rule.rule.expand(start, {first, last}, [&](std::int32_t day) {
        const std::int64_t second = day * kSecondsPerDay + second_of_day(event.first.start);
        if (day_of_second(second + event.first.length) >= window.first)
          add_occurrence(event, {second, event.first.length}, &ranges);
        if (!earliest) earliest = day;
      });
      if (!continues) return invalid_at(event.line, "RRULE: " + continues.error().message);
      if (ranges.size() > kUnmergedRanges) ranges = cron::Days(std::move(ranges)).ranges();
      if (earliest && *earliest != start && start >= window.first) {
        warn(event, "DTSTART does not match the event's RRULE, so its first day is " +
                        date_text(*earliest));
      }
      if (!earliest && *continues && start <= window.last && last >= window.first + 366) {
        warn(event, "the event's RRULE selects no day until " + date_text(last));
      }
      if (!*continues || rule.last_day.value_or(INT32_MAX) <= window.last) continue;
      expansion.unfinished += rule_as_calendar(event, rule);
      if (expansion.unfinished.size() > kRecurrenceLimitBytes)
        return invalid("the rules of a calendar's recurring events must not exceed 128 KiB");
    }
  }
  expansion.days = cron::Days(std::move(ranges));
  return expansion;
}

}  // namespace dkron::model
