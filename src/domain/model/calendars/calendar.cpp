#include "domain/model/calendars/calendar.h"

#include <algorithm>
#include <utility>

#include "domain/model/calendars/dates.h"
#include "domain/model/calendars/ical_events.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/saved_text.h"
#include "lib/codec/json.h"
#include "lib/base/try.h"

namespace dkron::model {
namespace {

// Every read of a job reads its calendars, so a dense calendar is expanded for fewer years.
constexpr int kHorizonYears[] = {2, 10, 30, 100};
constexpr std::size_t kPreferredRanges = kCalendarRangesLimit / 2;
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
      if (!range) {
        return invalid(position_in(text, at).to_string() + ": " + range.error().message +
                       "; start a description with #");
      }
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
  return calendar;
}

// A rule that ends may not be stored with the calendar, so its days before `until` are listed now,
// for backfills.
void add_past_of_finite_rules(std::vector<IcalEvent> events, std::int32_t until,
                              std::chrono::steady_clock::time_point deadline, Calendar* calendar) {
  for (IcalEvent& event : events) {
    std::erase_if(event.rules, [](const IcalEvent::Rule& rule) {
      return !rule.last_day && ascii_lower(rule.text).find("count=") == std::string::npos;
    });
  }
  std::erase_if(events, [until](const IcalEvent& event) {
    return event.rules.empty() || day_of_second(event.first.start) >= until;
  });
  if (events.empty()) return;
  const auto past = expand_ical_events(events, {0, until}, deadline);
  cron::Days days = calendar->days.with(past ? past->days : cron::Days());
  if (past && days.ranges().size() <= kCalendarRangesLimit) {
    calendar->days = std::move(days);
    return;
  }
  calendar->warnings.push_back("the recurring events have too many days before " +
                               date_text(until) + " to list; a backfill may not see them");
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
  add_past_of_finite_rules(file->events, first_day_of_year(today, -1), deadline, &*best);
  return std::move(*best);
}

Result<Calendar> expand_recurrence(const cron::Days& days, const Recurrence& recurrence,
                                   Instant now) {
  const auto zone = TimeZone::load(recurrence.timezone);
  if (!zone) return invalid("recurrence: " + zone.error().message);
  return expand_events(days, recurrence.events, now, *zone);
}

Result<Calendar> read_json_recurrence(const cron::Days& days, codec::JsonValue value, Instant now) {
  Recurrence recurrence;
  if (value.is(codec::ValueKind::Map)) {
    for (const codec::JsonEntry field : value) {
      if (field.key.text() == "events") recurrence.events = field.value.text();
      if (field.key.text() == "timezone") recurrence.timezone = field.value.text();
    }
  }
  if (recurrence.events.empty())
    return invalid("recurrence must have iCalendar text in \"events\"");
  return expand_recurrence(days, recurrence, now);
}

Result<cron::Days> read_json_dates(const std::optional<codec::JsonValue>& dates) {
  if (!dates || !dates->is(codec::ValueKind::List))
    return invalid(
        "a calendar must be an object with a list of dates, such as {\"dates\": [\"2026-12-25\"]}");
  std::vector<cron::DayRange> ranges;
  for (const codec::JsonEntry entry : *dates) {
    const auto range = read_range(entry.value.text());
    if (!range) return fail(range.error());
    ranges.push_back(*range);
  }
  return cron::Days(std::move(ranges));
}

// In YAML, only the fields of jobs have types, so the value may arrive as text.
Result<bool> read_complete_field(codec::JsonValue value) {
  if (value.is(codec::ValueKind::Null)) return false;
  const std::string text = ascii_lower(value.text());
  if (text != "true" && text != "false") return invalid("complete must be true or false");
  return text == "true";
}

Result<Calendar> parse_json_calendar(std::string_view text, Instant now) {
  static constexpr std::string_view kOutputOnly[] = {"name", "jobs", "changed_at", "changed_by"};
  std::size_t end = 0;
  const auto document = codec::read_json_value(text, &end);
  if (!document) return fail(document.error());
  if (end < text.size())
    return invalid(position_in(text, end).to_string() + ": unexpected text after the calendar");
  std::optional<codec::JsonValue> dates;
  std::optional<codec::JsonValue> recurrence;
  std::string warning;
  bool is_complete = false;
  if ((*document)->is(codec::ValueKind::List)) {
    dates = **document;
  } else {
    for (const codec::JsonEntry field : **document) {
      const std::string name = field.key.text();
      if (name == "dates" && dates) warning = "only the last field \"dates\" counts";
      if (name == "dates") {
        dates = field.value;
      } else if (name == "recurrence") {
        if (!field.value.is(codec::ValueKind::Null)) recurrence = field.value;
      } else if (name == "complete") {
        DK_ASSIGN(is_complete, read_complete_field(field.value));
      } else if (std::ranges::count(kOutputOnly, name) == 0) {
        warning = "the unknown field " + go::quote(name.substr(0, 64)) + " is ignored";
      }
    }
  }
  const auto days = read_json_dates(dates);
  if (!days) return fail(days.error());
  auto calendar = recurrence ? read_json_recurrence(*days, *recurrence, now) : Calendar{*days};
  if (calendar) calendar->is_complete = is_complete;
  if (calendar && !warning.empty()) calendar->warnings.push_back(warning);
  return calendar;
}

Result<Calendar> parse_any_format(std::string_view text, Instant now, const TimeZone& zone) {
  const std::string start = ascii_lower(go::trim_space(text).substr(0, 6));
  if (start.empty())
    return invalid("the calendar is empty; for one without days, send {\"dates\": []}");
  if (start == "begin:") return expand_events({}, text, now, zone);
  if (start[0] == '{' || start[0] == '[') return parse_json_calendar(text, now);
  return parse_date_list(text).transform([](cron::Days days) { return Calendar{std::move(days)}; });
}

}  // namespace

Result<Calendar> parse_calendar(std::string_view bytes, Instant now, const TimeZone& zone) {
  const auto text = decode_saved_text(std::string(bytes));
  if (!text) return fail(text.error());
  auto calendar = parse_any_format(*text, now, zone).and_then(with_limit);
  if (!calendar || calendar->recurrence) return calendar;
  if (calendar->days.ranges().empty()) {
    calendar->warnings.emplace_back(
        "the calendar has no days, so only_on allows no run and not_on excludes none");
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

void write_calendar_fields(JsonWriter& json, const cron::Days& days,
                           const std::optional<Recurrence>& recurrence, bool is_complete) {
  json.key("dates").begin_array();
  for (const cron::DayRange& range : days.ranges()) {
    std::string text = date_text(range.first);
    if (range.last != range.first) text += ".." + date_text(range.last);
    json.value(text);
  }
  json.end().field_if_set("complete", is_complete);
  if (!recurrence) return;
  json.key("recurrence").begin_object();
  json.field("expanded_until", date_text(recurrence->expanded_until));
  json.field("timezone", recurrence->timezone).field("events", recurrence->events).end();
}

}  // namespace dkron::model
