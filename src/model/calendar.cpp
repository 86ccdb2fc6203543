#include "model/calendar.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "base/ascii.h"
#include "base/go_text.h"
#include "base/saved_text.h"
#include "model/dates.h"
#include "model/ical_events.h"
#include "model/job_json.h"

namespace dkron::model {
namespace {

namespace json = boost::json;

// Every read of a job reads its calendars, so a dense calendar is expanded for fewer years.
constexpr int kHorizonYears[] = {2, 10, 30, 100};
constexpr std::size_t kPreferredRanges = kCalendarRangesLimit / 2;
constexpr std::size_t kRecurrenceLimitBytes = std::size_t{128} * 1024;
constexpr Duration kExpansionLimit = seconds(5);

Result<cron::DayRange> read_range(std::string_view text) {
  const auto dots = text.find("..");
  const auto first = read_date(go::trim_space(text.substr(0, dots)));
  const auto last = dots == text.npos ? first : read_date(go::trim_space(text.substr(dots + 2)));
  if (first && last && *first <= *last) return cron::DayRange{*first, *last};
  return invalid(go::quote(text.substr(0, 64)) +
                 " is not a date (\"2026-12-25\") or a date range "
                 "(\"2026-12-28..2026-12-31\")");
}

// Dates are separated by blanks, commas or semicolons, and # starts a comment.
Result<cron::Days> parse_date_list(std::string_view text) {
  constexpr std::string_view kSeparators = " \t\r\n,;\"";
  std::vector<cron::DayRange> ranges;
  for (std::size_t at = text.find_first_not_of(kSeparators); at != text.npos;) {
    const bool is_comment = text[at] == '#';
    const std::size_t end = text.find_first_of(is_comment ? "\r\n" : kSeparators, at);
    if (!is_comment) {
      const auto range = read_range(text.substr(at, end - at));
      if (!range) return invalid(position_in(text, at).to_string() + ": " + range.error().message);
      ranges.push_back(*range);
    }
    at = text.find_first_not_of(kSeparators, end);
  }
  return cron::Days(std::move(ranges));
}

Result<Calendar> with_limit(Calendar calendar) {
  if (calendar.days.ranges().size() > kCalendarRangesLimit) {
    return invalid("a calendar can have at most " + std::to_string(kCalendarRangesLimit) +
                   " dates and date ranges");
  }
  if (calendar.recurrence && calendar.recurrence->events.size() > kRecurrenceLimitBytes)
    return invalid("the rules of a calendar's recurring events must not exceed 128 KiB");
  return calendar;
}

// `days` and those of the events, for as many years as fit.
Result<Calendar> expand_events(const cron::Days& days, std::string_view text, Instant now,
                               const TimeZone& zone) {
  const auto file = read_ical_events(text, zone);
  if (!file) return fail(file.error());
  const std::int32_t today = day_of_second(now.unix_seconds());
  const auto deadline = std::chrono::steady_clock::now() + kExpansionLimit;
  std::optional<Calendar> best;
  for (const int years : kHorizonYears) {
    const cron::DayRange window{first_day_of_year(today, -1),
                                first_day_of_year(today, years + 1) - 1};
    auto expansion = expand_ical_events(file->events, window, deadline);
    if (!expansion && !best) return fail(expansion.error());
    if (!expansion) break;
    Calendar calendar{days.with(expansion->days), std::nullopt, file->warnings};
    if (best && calendar.days.ranges().size() > kPreferredRanges) break;
    for (std::string& warning : expansion->warnings)
      calendar.warnings.push_back(std::move(warning));
    if (!expansion->unfinished.empty())
      calendar.recurrence = {std::move(expansion->unfinished), zone.name(), window.last};
    best = std::move(calendar);
    if (!best->recurrence) break;
  }
  return std::move(*best);
}

Result<Calendar> expand_recurrence(const cron::Days& days, const Recurrence& recurrence,
                                   Instant now) {
  const auto zone = TimeZone::load(recurrence.timezone);
  if (!zone) return invalid("recurrence: " + zone.error().message);
  return expand_events(days, recurrence.events, now, *zone);
}

Result<Calendar> read_json_recurrence(const cron::Days& days, const json::value& value,
                                      Instant now) {
  const auto text_of = [&value](std::string_view name) {
    const json::value* field = value.is_object() ? value.get_object().if_contains(name) : nullptr;
    return field != nullptr && field->is_string() ? std::string(field->get_string()) : "";
  };
  if (text_of("events").empty())
    return invalid("recurrence must have iCalendar text in \"events\"");
  return expand_recurrence(days, {text_of("events"), text_of("timezone")}, now);
}

Result<json::value> read_json_document(std::string_view text) {
  json::parser parser;
  boost::system::error_code error;
  const std::size_t position = parser.write(text, error);
  if (error) return invalid(position_in(text, position).to_string() + ": " + error.message());
  return parser.release();
}

Result<Calendar> parse_json_calendar(std::string_view text, Instant now) {
  const auto document = read_json_document(text);
  if (!document) return fail(document.error());
  const json::object* fields = document->if_object();
  const json::value* dates = fields != nullptr ? fields->if_contains("dates") : &*document;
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
  Result<Calendar> calendar = Calendar{cron::Days(std::move(ranges))};
  if (fields == nullptr) return calendar;
  const json::value* recurrence = fields->if_contains("recurrence");
  if (recurrence != nullptr && !recurrence->is_null())
    calendar = read_json_recurrence(calendar->days, *recurrence, now);
  static constexpr std::string_view kKnown[] = {"dates", "recurrence", "name",
                                                "jobs",  "changed_at", "changed_by"};
  for (const auto& field : *fields) {
    if (!calendar || std::ranges::count(kKnown, std::string_view(field.key())) > 0) continue;
    calendar->warnings.push_back("the unknown field " + go::quote(field.key().substr(0, 64)) +
                                 " is ignored");
  }
  return calendar;
}

Result<Calendar> parse_any_format(std::string_view text, Instant now, const TimeZone& zone) {
  const std::string start = ascii_lower(go::trim_space(text).substr(0, 6));
  if (start.empty())
    return invalid("the calendar is empty; for one without days, send {\"dates\": []}");
  if (start == "begin:") return expand_events({}, text, now, zone);
  if (start[0] == '{' || start[0] == '[') return parse_json_calendar(text, now);
  return parse_date_list(text).map([](cron::Days days) { return Calendar{std::move(days)}; });
}

}  // namespace

Result<Calendar> parse_calendar(std::string_view bytes, Instant now, const TimeZone& zone) {
  const auto text = decode_saved_text(std::string(bytes));
  if (!text) return fail(text.error());
  auto calendar = parse_any_format(*text, now, zone).and_then(with_limit);
  if (!calendar || calendar->recurrence) return calendar;
  const auto& ranges = calendar->days.ranges();
  if (ranges.empty()) {
    calendar->warnings.emplace_back(
        "the calendar has no days, so only_on allows no run and not_on excludes none");
  } else if (ranges.back().last < day_of_second(now.unix_seconds()) - 1) {
    calendar->warnings.push_back("the calendar has no days after " + date_text(ranges.back().last));
  }
  return calendar;
}

bool needs_extension(const Recurrence& recurrence, Instant now) {
  return recurrence.expanded_until - day_of_second(now.unix_seconds()) <= 366;
}

Result<Calendar> extend_calendar(const cron::Days& days, const Recurrence& recurrence,
                                 Instant now) {
  const std::int32_t first = first_day_of_year(day_of_second(now.unix_seconds()), -1);
  return expand_recurrence(days.without(cron::Days({{INT32_MIN, first - 1}})), recurrence, now)
      .and_then(with_limit);
}

void append_calendar_fields(std::string* out, const cron::Days& days,
                            const std::optional<Recurrence>& recurrence) {
  *out += "\"dates\":[";
  for (const cron::DayRange& range : days.ranges()) {
    if (out->back() != '[') *out += ',';
    *out += '"' + date_text(range.first);
    if (range.last != range.first) *out += ".." + date_text(range.last);
    *out += '"';
  }
  *out += ']';
  if (!recurrence) return;
  *out += ",\"recurrence\":{\"expanded_until\":\"" + date_text(recurrence->expanded_until) + '"';
  append_json_member(out, "timezone", recurrence->timezone);
  append_json_member(out, "events", recurrence->events);
  *out += '}';
}

}  // namespace dkron::model
