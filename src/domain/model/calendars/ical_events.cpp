#include "domain/model/calendars/ical_events.h"

#include <unicode/ucal.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "domain/model/calendars/dates.h"
#include "domain/model/calendars/ical_lines.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "lib/cron/iso_duration.h"

namespace dkron::model {
namespace {

constexpr std::size_t kIcalWarningsLimit = 20;

// An IANA name, one with a vendor's prefix, or the name that Windows uses.
std::optional<TimeZone> load_ical_zone(std::string_view name) {
  for (std::string_view rest = name.substr(0, 128); !rest.empty();) {
    if (const auto zone = TimeZone::load(rest)) return *zone;
    rest.remove_prefix(std::min(rest.find('/'), rest.size() - 1) + 1);
  }
  const std::u16string windows(name.begin(), name.end());
  std::array<UChar, 64> iana{};
  UErrorCode status = U_ZERO_ERROR;
  const std::int32_t length =
      ucal_getTimeZoneIDForWindowsID(windows.data(), static_cast<std::int32_t>(windows.size()),
                                     nullptr, iana.data(), iana.size(), &status);
  if (status > U_ZERO_ERROR || length == 0) return std::nullopt;
  const auto zone = TimeZone::load(std::string(iana.begin(), iana.begin() + length));
  return zone ? std::optional(*zone) : std::nullopt;
}

struct IcalTime {
  std::int64_t seconds = 0;
  bool has_time = false;
  std::string zone{};  // "UTC", a TZID, or empty for a floating time.
};

// "20261225", "20261225T100000" or "20261225T100000Z".
std::optional<IcalTime> read_ical_time(std::string_view written, const std::string& zone) {
  std::string text = ascii_upper(written);
  IcalTime time{0, text.size() > 9, zone};
  if (text.ends_with('Z')) {
    text.pop_back();
    time.zone = "UTC";
  }
  if (text.size() == 8) text += "T000000";
  if (text.size() != 15 || text.starts_with("0000")) return std::nullopt;
  if (text.ends_with("60")) text.replace(13, 2, "59");
  const auto instant =
      parse_rfc3339(text.insert(13, ":").insert(11, ":").insert(6, "-").insert(4, "-") + "Z");
  if (!instant) return std::nullopt;
  time.seconds = instant->unix_seconds();
  return time;
}

// "P1W", or any other ISO 8601 duration.
Result<std::int64_t> read_ical_duration(std::string_view written) {
  const std::string text = ascii_upper(written.substr(written.starts_with('+') ? 1 : 0));
  if (text.starts_with('P') && text.ends_with('W') && text.size() < 7) {
    const auto weeks = go::parse_int(text.substr(1, text.size() - 2));
    if (weeks && *weeks >= 0) return *weeks * 7 * kSecondsPerDay;
  }
  if (text.starts_with('P') && text.find('0') != text.npos &&
      text.find_first_not_of("PT0DHMS") == text.npos)
    return 0;
  return cron::parse_iso_duration(text).transform(
      [](Duration length) { return length / seconds(1); });
}

std::int64_t whole_days(std::int64_t second) {
  return day_of_second(second + kSecondsPerDay / 2) * kSecondsPerDay;
}

std::unexpected<Error> no_valid_date(const IcalProperty& property) {
  return invalid_at(property.line, property.name + " has no valid date, such as 20261225");
}

class EventReader {
 public:
  explicit EventReader(TimeZone server_zone) : server_zone_(std::move(server_zone)) {}

  Result<IcalEvents> read(const IcalComponents& file) {
    const std::vector<IcalComponent>& components = file.components;
    for (const auto& [line, text] : file.repairs) warn(line, text);
    for (const IcalComponent& component : components) {
      const IcalProperty* uid = component.find("UID");
      const IcalProperty* replaced = component.find("RECURRENCE-ID");
      if (uid != nullptr && replaced != nullptr) replaced_[uid->value].push_back(replaced);
    }
    for (const IcalComponent& component : components) {
      if (component.name == "VCALENDAR") {
        calendar_zone_ = component.find("X-WR-TIMEZONE");
      } else if (component.name == "VEVENT") {
        DK_TRY(add_event(component));
      } else if (component.name != "VTIMEZONE") {
        warn(component.line, component.name + " is ignored; only VEVENT adds days");
      }
    }
    return std::move(file_);
  }

 private:
  void warn(std::size_t line, const std::string& text) {
    if (file_.warnings.size() < kIcalWarningsLimit)
      file_.warnings.push_back("line " + std::to_string(line) + ": " + text);
  }

  Result<TimeZone> zone_named(const std::string& name, std::size_t line) {
    const auto [known, is_new] = zones_.try_emplace(name);
    if (is_new) known->second = load_ical_zone(name);
    if (known->second) return *known->second;
    return invalid_at(line, "unknown time zone " + go::quote(name.substr(0, 64)) +
                                "; use an IANA name, such as Europe/Berlin");
  }

  Result<TimeZone> zone_of_calendar() {
    if (calendar_zone_ == nullptr || calendar_zone_->value.empty()) return server_zone_;
    return zone_named(calendar_zone_->value, calendar_zone_->line);
  }

  // Some programs write the local midnight of an all-day event in UTC, and others end a rule at
  // 23:59:59 UTC of its last day.
  std::int64_t as_time_of_all_day_event(std::int64_t utc) {
    const std::int64_t time = second_of_day(utc);
    if (time == 0 || time == kSecondsPerDay - 1) return utc;
    const auto zone = zone_of_calendar();
    if (calendar_zone_ != nullptr && zone) return local_seconds(*zone, utc);
    const bool is_eastern_midnight = time > kSecondsPerDay / 2 && time % 900 == 0;
    return is_eastern_midnight ? utc - time + kSecondsPerDay : utc;
  }

  // A time of the property, on the clock of the event that starts at `start`.
  Result<IcalTime> read_time(const IcalProperty& property, std::string_view text,
                             const IcalTime& start) {
    auto time = read_ical_time(text, property.zone);
    if (!time) return no_valid_date(property);
    if (!time->has_time) time->seconds -= days_ahead_of_utc_ * kSecondsPerDay;
    if (!start.has_time && time->has_time && time->zone == "UTC")
      time->seconds = as_time_of_all_day_event(time->seconds);
    if (!time->has_time || !start.has_time || time->zone.empty() || time->zone == start.zone)
      return *time;
    const auto from = zone_named(time->zone, property.line);
    const auto to = start.zone.empty() ? zone_of_calendar() : zone_named(start.zone, property.line);
    if (!from || !to) {
      // An exception, or the end of a rule, is usually the start of an occurrence.
      const bool is_occurrence = property.name != "DTEND" && property.name != "RDATE";
      if (is_occurrence) time->seconds = start.seconds + whole_days(time->seconds - start.seconds);
      warn(property.line,
           "the time zone is unknown, so " + property.name +
               (is_occurrence ? " is matched to the nearest day" : " is taken as written"));
      return *time;
    }
    const Civil civil = TimeZone::utc().to_civil(Instant::from_unix(time->seconds)).civil;
    time->seconds = local_seconds(*to, from->from_civil(civil).before.unix_seconds());
    return *time;
  }

  Result<std::int64_t> read_length(const IcalComponent& component, const IcalTime& start) {
    if (const IcalProperty* end = component.find("DTEND"); end != nullptr && !end->value.empty()) {
      DK_ASSIGN(const auto time, read_time(*end, end->value, start));
      if (time.seconds < start.seconds)
        warn(end->line, "the event ends before it starts, so only its first day counts");
      return std::max<std::int64_t>(time.seconds - start.seconds, 0);
    }
    const IcalProperty* duration = component.find("DURATION");
    if (duration == nullptr || duration->value.empty()) return 0;
    auto length = read_ical_duration(duration->value);
    if (!length) return invalid_at(duration->line, "DURATION: " + length.error().message);
    return length;
  }

  Result<void> add_rule(const IcalProperty& property, const IcalTime& start, IcalEvent* event) {
    const std::string text = ascii_upper(property.value);
    auto rule = RecurrenceRule::parse(text);
    if (!rule) return invalid_at(property.line, "RRULE: " + rule.error().message);
    if (!rule->warning().empty()) warn(property.line, rule->warning());
    std::optional<std::int32_t> last_day;
    if (!rule->until().empty()) {
      DK_ASSIGN(const auto until, read_time(property, rule->until(), start));
      last_day = day_of_second(until.seconds - (until.has_time ? second_of_day(start.seconds) : 0));
    }
    event->rules.push_back({std::move(*rule), text, last_day});
    return {};
  }

  // RDATE, EXDATE or RECURRENCE-ID.
  Result<void> add_dates(const IcalProperty& property, const IcalTime& start, IcalEvent* event) {
    if (property.has_range)
      return invalid_at(property.line, "RANGE is not supported; split the event in two");
    std::string list = property.value;
    std::ranges::replace(list, ',', ' ');
    for (const std::string_view item : go::fields(list)) {
      const std::size_t slash = item.find('/');
      const auto time = read_time(property, item.substr(0, slash), start);
      if (!time) return fail(time.error());
      if (property.name != "RDATE") {
        event->excluded_days.insert(day_of_second(time->seconds));
        continue;
      }
      Result<std::int64_t> length = event->first.length;
      if (slash != item.npos) length = read_ical_duration(item.substr(slash + 1));
      if (!length) {
        length =
            read_time(property, item.substr(slash + 1), start)
                .transform([&time](const IcalTime& end) { return end.seconds - time->seconds; });
      }
      if (!length) return fail(length.error());
      event->added.push_back(
          {time->seconds + (time->has_time ? 0 : second_of_day(start.seconds)), *length});
    }
    return {};
  }

  Result<void> add_repetitions(const IcalComponent& component, const IcalTime& start,
                               IcalEvent* event) {
    for (const IcalProperty& property : component.properties) {
      Result<void> added;
      if (property.value.empty()) continue;
      if (property.name == "RRULE") added = add_rule(property, start, event);
      if (property.name == "RDATE" || property.name == "EXDATE")
        added = add_dates(property, start, event);
      if (property.name == "EXRULE")
        added = invalid_at(property.line, "EXRULE is not supported; list the days with EXDATE");
      if (!added) return added;
    }
    const IcalProperty* uid = component.find("UID");
    if (uid == nullptr || component.find("RECURRENCE-ID") != nullptr) return {};
    // An event with a RECURRENCE-ID replaces or cancels that occurrence.
    for (const IcalProperty* replaced : std::exchange(replaced_[uid->value], {})) {
      DK_TRY(add_dates(*replaced, start, event));
    }
    return {};
  }

  Result<void> add_event(const IcalComponent& component) {
    const IcalProperty* status = component.find("STATUS");
    if (status != nullptr && ascii_upper(status->value).starts_with("CANCEL")) return {};
    const IcalProperty* begin = component.find("DTSTART");
    if (begin == nullptr) return invalid_at(component.line, "the event has no DTSTART");
    auto start = read_ical_time(begin->value, begin->zone);
    if (!start) return no_valid_date(*begin);
    days_ahead_of_utc_ = 0;
    DK_ASSIGN(const auto length, read_length(component, *start));
    IcalEvent event{component.line, {start->seconds, length}};
    // Outlook writes an all-day event with the UTC times of local midnight.
    const IcalProperty* all_day = component.find("X-MICROSOFT-CDO-ALLDAYEVENT");
    if (all_day != nullptr && ascii_upper(all_day->value) == "TRUE" && calendar_zone_ == nullptr) {
      event.first = {whole_days(start->seconds), whole_days(length)};
      start = IcalTime{event.first.start};
    }
    if (start->has_time && ascii_upper(begin->value).ends_with('Z')) {
      DK_ASSIGN(const auto zone, zone_of_calendar());
      event.utc_days_of = zone;
      days_ahead_of_utc_ =
          day_of_second(local_seconds(zone, start->seconds)) - day_of_second(start->seconds);
    }
    DK_TRY(add_repetitions(component, *start, &event));
    file_.events.push_back(std::move(event));
    return {};
  }

  TimeZone server_zone_;
  const IcalProperty* calendar_zone_ = nullptr;
  // For the current event, if its clock is UTC: a date without a time is a local one.
  std::int32_t days_ahead_of_utc_ = 0;
  std::map<std::string, std::optional<TimeZone>> zones_;
  std::map<std::string, std::vector<const IcalProperty*>> replaced_;  // By UID.
  IcalEvents file_;
};

}  // namespace

Result<IcalEvents> read_ical_events(std::string_view text, const TimeZone& zone) {
  DK_ASSIGN(const auto file, read_ical_components(text));
  return EventReader(zone).read(file);
}

}  // namespace dkron::model
