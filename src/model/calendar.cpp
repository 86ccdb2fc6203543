#include "model/calendar.h"

#include <boost/json.hpp>
#include <charconv>
#include <chrono>
#include <optional>

#include "base/go_text.h"
#include "base/time.h"
#include "cron/iso_duration.h"

namespace dkron::model {
namespace {

namespace json = boost::json;

std::optional<int> read_digits(std::string_view text) {
  int number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool is_whole = error == std::errc() && end == text.data() + text.size() && text[0] != '-';
  return is_whole ? std::optional(number) : std::nullopt;
}

// "20261225"
std::optional<std::int32_t> read_day(std::string_view text) {
  if (text.size() != 8) return std::nullopt;
  const auto year = read_digits(text.substr(0, 4));
  const auto month = read_digits(text.substr(4, 2));
  const auto day = read_digits(text.substr(6, 2));
  if (!year || !month || !day || *year < 1) return std::nullopt;
  const std::chrono::year_month_day date{std::chrono::year(*year),
                                         std::chrono::month(static_cast<unsigned>(*month)),
                                         std::chrono::day(static_cast<unsigned>(*day))};
  if (!date.ok()) return std::nullopt;
  return static_cast<std::int32_t>(std::chrono::sys_days(date).time_since_epoch().count());
}

// "2026-12-25"
std::optional<std::int32_t> read_date(std::string_view text) {
  if (text.size() != 10 || text[4] != '-' || text[7] != '-') return std::nullopt;
  return read_day(std::string(text.substr(0, 4)) + std::string(text.substr(5, 2)) +
                  std::string(text.substr(8)));
}

std::string date_text(std::int32_t day) {
  return format_rfc3339(Instant::from_unix(std::int64_t{day} * 86'400)).substr(0, 10);
}

Result<cron::DayRange> read_range(std::string_view text) {
  const auto dots = text.find("..");
  const auto first = read_date(text.substr(0, dots));
  const auto last = dots == text.npos ? first : read_date(text.substr(dots + 2));
  if (first && last && *first <= *last) return cron::DayRange{*first, *last};
  return invalid(go::quote(text) +
                 " is not a date (\"2026-12-25\") or a date range "
                 "(\"2026-12-28..2026-12-31\")");
}

Result<std::vector<cron::DayRange>> parse_json(std::string_view text) {
  boost::system::error_code error;
  const json::value value = json::parse(text, error);
  if (error) return invalid("the calendar is neither JSON nor iCalendar: " + error.message());
  const json::value* dates = value.is_object() ? value.get_object().if_contains("dates") : nullptr;
  if (dates == nullptr || !dates->is_array())
    return invalid(
        "a calendar must be an object with a list of dates, such as {\"dates\": [\"2026-12-25\"]}");
  std::vector<cron::DayRange> ranges;
  for (const json::value& entry : dates->get_array()) {
    if (!entry.is_string()) return invalid("dates must be an array of strings");
    const auto range = read_range(std::string_view(entry.get_string()));
    if (!range) return fail(range.error());
    ranges.push_back(*range);
  }
  return ranges;
}

// A long line goes on behind a line break and a blank.
std::vector<std::string> unfolded_lines(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (!lines.empty() && (line.starts_with(' ') || line.starts_with('\t'))) {
      lines.back() += line.substr(1);
    } else {
      lines.emplace_back(line);
    }
  }
  return lines;
}

constexpr std::int64_t kDay = 86'400;

// Seconds of the event's own clock, counted as those of UTC are.
using Moment = std::int64_t;

std::optional<Moment> read_time(std::string_view text) {
  const auto hour = read_digits(text.substr(0, 2));
  const auto minute = read_digits(text.substr(2, 2));
  const auto second = read_digits(text.substr(4, 2));
  if (!hour || !minute || !second || *hour > 23 || *minute > 59 || *second > 60)
    return std::nullopt;
  return *hour * 3'600 + *minute * 60 + *second;
}

// "20261225", "20261225T100000" or, in UTC, "20261225T100000Z".
std::optional<Moment> read_moment(std::string_view text, const TimeZone& zone) {
  const auto day = read_day(text.substr(0, 8));
  if (!day || text.size() == 8) return day ? std::optional(*day * kDay) : std::nullopt;
  const bool is_utc = text.ends_with('Z');
  if (text.size() != (is_utc ? 16U : 15U) || text[8] != 'T') return std::nullopt;
  const auto time = read_time(text.substr(9));
  if (!time || !is_utc) return time ? std::optional(*day * kDay + *time) : std::nullopt;
  const Instant instant = Instant::from_unix(*day * kDay + *time);
  return instant.unix_seconds() + zone.to_civil(instant).utc_offset_seconds;
}

// "P1W", or what else ISO 8601 has.
Result<Moment> read_event_duration(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  if (text.starts_with('P') && text.ends_with('W')) {
    const auto weeks =
        text.size() < 6 ? read_digits(text.substr(1, text.size() - 2)) : std::nullopt;
    if (weeks) return *weeks * 7 * kDay;
  }
  const auto duration = cron::parse_iso_duration(text);
  if (!duration) return fail(duration.error());
  return std::chrono::duration_cast<seconds>(*duration).count();
}

// One VEVENT. Its end is the first moment that does not belong to it.
struct Event {
  std::string start, end, duration;
  std::string repetition;  // The property that says so.
  bool is_cancelled = false;

  Result<cron::DayRange> days(const TimeZone& zone) const {
    const auto first = read_moment(start, zone);
    if (!first) return invalid("a calendar event has no valid start date");
    if (!repetition.empty()) {
      return invalid("the event on " + date_text(day_of(*first)) + " repeats (" + repetition +
                     "), which is not supported. Add a separate event for each day, or list the "
                     "days in {\"dates\": [...]}");
    }
    std::optional<Moment> last = first;
    if (!end.empty()) {
      last = read_moment(end, zone);
    } else if (!duration.empty()) {
      const auto length = read_event_duration(duration);
      if (!length)
        return invalid("a calendar event has an invalid duration: " + length.error().message);
      last = *first + *length;
    }
    if (!last) return invalid("a calendar event has an invalid end date");
    return cron::DayRange{day_of(*first), day_of(std::max(*first, *last - 1))};
  }

  static std::int32_t day_of(Moment moment) {
    return static_cast<std::int32_t>((moment - (moment % kDay + kDay) % kDay) / kDay);
  }
};

Result<std::vector<cron::DayRange>> parse_events(std::string_view text, TimeZone zone) {
  std::vector<cron::DayRange> ranges;
  std::optional<Event> event;
  bool is_whole = false;
  for (const std::string& line : unfolded_lines(text)) {
    if (line == "BEGIN:VEVENT") event.emplace();
    is_whole |= line == "END:VCALENDAR";
    const std::string name = line.substr(0, line.find_first_of(":;"));
    const std::string value = line.substr(std::min(line.rfind(':'), line.size() - 1) + 1);
    if (name == "X-WR-TIMEZONE") {
      const auto own = TimeZone::load(value);
      if (!own) return invalid("the calendar has an invalid time zone: " + own.error().message);
      zone = *own;
    }
    if (!event) continue;
    if (name == "DTSTART") event->start = value;
    if (name == "DTEND") event->end = value;
    if (name == "DURATION") event->duration = value;
    if (name == "STATUS") event->is_cancelled = value == "CANCELLED";
    if (name == "RRULE" || name == "RDATE") event->repetition = line;
    if (line != "END:VEVENT") continue;
    const auto days = event->days(zone);
    if (!days) return fail(days.error());
    if (!event->is_cancelled) ranges.push_back(*days);
    event.reset();
  }
  if (!is_whole) return invalid("the calendar is incomplete: END:VCALENDAR is missing");
  return ranges;
}

}  // namespace

Result<cron::Days> parse_calendar(std::string_view text, const TimeZone& zone) {
  const auto ranges = go::trim_space(text).starts_with("BEGIN:VCALENDAR") ? parse_events(text, zone)
                                                                          : parse_json(text);
  if (!ranges) return fail(ranges.error());
  cron::Days days(*ranges);
  if (days.ranges().size() > kCalendarRangesLimit) {
    return invalid("a calendar can have at most " + std::to_string(kCalendarRangesLimit) +
                   " dates and date ranges");
  }
  return days;
}

void append_dates(std::string* out, const cron::Days& days) {
  *out += '[';
  for (const cron::DayRange& range : days.ranges()) {
    if (out->back() != '[') *out += ',';
    *out += '"' + date_text(range.first);
    if (range.last != range.first) *out += ".." + date_text(range.last);
    *out += '"';
  }
  *out += ']';
}

}  // namespace dkron::model
