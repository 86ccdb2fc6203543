#include "extensions/notify/time_format.h"

#include <fmt/format.h>

#include <array>
#include <cstdlib>
#include <optional>

namespace dkron::notify {
namespace {

constexpr std::array<std::string_view, 12> kMonths = {
    "January", "February", "March",     "April",   "May",      "June",
    "July",    "August",   "September", "October", "November", "December"};
constexpr std::array<std::string_view, 7> kDays = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                                   "Thursday", "Friday", "Saturday"};

// The text for the start of a layout, and how much of the layout it stands for.
struct LayoutPart {
  std::string text;
  std::size_t length = 0;
};

// ".000" keeps all digits; ".999" drops final zeros, and the point with them.
std::optional<LayoutPart> format_fraction(std::string_view layout, std::int32_t nanos) {
  if (layout.size() < 2 || (layout[0] != '.' && layout[0] != ',')) return std::nullopt;
  if (layout[1] != '0' && layout[1] != '9') return std::nullopt;
  const std::size_t end = std::min(layout.find_first_not_of(layout[1], 1), layout.size());
  if (end < layout.size() && layout[end] >= '0' && layout[end] <= '9') return std::nullopt;
  std::string digits = fmt::format("{:09}", nanos).substr(0, end - 1);
  if (layout[1] == '9') digits.erase(digits.find_last_not_of('0') + 1);
  return LayoutPart{digits.empty() ? "" : layout[0] + digits, end};
}

std::optional<LayoutPart> format_offset(std::string_view layout, long offset_seconds) {
  if (layout[0] != 'Z' && layout[0] != '-') return std::nullopt;
  for (const std::string_view form : {"070000", "07:00:00", "0700", "07:00", "07"}) {
    if (!layout.substr(1).starts_with(form)) continue;
    if (layout[0] == 'Z' && offset_seconds == 0) return LayoutPart{"Z", form.size() + 1};
    const long size = std::abs(offset_seconds);
    const char* colon = form.find(':') == form.npos ? "" : ":";
    const std::string text = fmt::format("{}{:02}{}{:02}{}{:02}", offset_seconds < 0 ? '-' : '+',
                                         size / 3600, colon, size / 60 % 60, colon, size % 60);
    return LayoutPart{text.substr(0, form.size() + 1), form.size() + 1};
  }
  return std::nullopt;
}

std::optional<LayoutPart> format_name(std::string_view layout, const std::tm& fields) {
  const std::string_view month = kMonths[static_cast<std::size_t>(fields.tm_mon)];
  const std::string_view day = kDays[static_cast<std::size_t>(fields.tm_wday)];
  const bool is_afternoon = fields.tm_hour >= 12;
  const std::pair<std::string_view, std::string_view> names[] = {
      {"January", month},
      {"Jan", month.substr(0, 3)},
      {"Monday", day},
      {"Mon", day.substr(0, 3)},
      {"MST", fields.tm_zone},
      {"PM", is_afternoon ? "PM" : "AM"},
      {"pm", is_afternoon ? "pm" : "am"}};
  const bool word_continues = layout.size() > 3 && layout[3] >= 'a' && layout[3] <= 'z';
  for (const auto& [pattern, name] : names) {
    if (word_continues && (pattern == "Jan" || pattern == "Mon")) continue;  // As in "Month".
    if (layout.starts_with(pattern)) return LayoutPart{std::string(name), pattern.size()};
  }
  return std::nullopt;
}

std::optional<LayoutPart> format_number(std::string_view layout, const std::tm& fields) {
  if (layout.starts_with("_2006")) return std::nullopt;  // An underscore and the year.
  const int year = fields.tm_year + 1900;
  const int hour12 = (fields.tm_hour + 11) % 12 + 1;
  // A pattern is as long as its padded number, and precedes the patterns that it starts with.
  const std::pair<std::string_view, int> numbers[] = {{"2006", year},
                                                      {"002", fields.tm_yday + 1},
                                                      {"__2", fields.tm_yday + 1},
                                                      {"01", fields.tm_mon + 1},
                                                      {"02", fields.tm_mday},
                                                      {"_2", fields.tm_mday},
                                                      {"03", hour12},
                                                      {"04", fields.tm_min},
                                                      {"05", fields.tm_sec},
                                                      {"06", year % 100},
                                                      {"15", fields.tm_hour},
                                                      {"1", fields.tm_mon + 1},
                                                      {"2", fields.tm_mday},
                                                      {"3", hour12},
                                                      {"4", fields.tm_min},
                                                      {"5", fields.tm_sec}};
  for (const auto& [pattern, number] : numbers) {
    if (!layout.starts_with(pattern)) continue;
    std::string text = std::to_string(number);
    if (text.size() < pattern.size())
      text.insert(0, pattern.size() - text.size(), pattern[0] == '_' ? ' ' : '0');
    return LayoutPart{std::move(text), pattern.size()};
  }
  return std::nullopt;
}

}  // namespace

// Uses the C library, because TimeZone does not know a zone's abbreviation.
std::tm calendar_fields(const Time& time) {
  const std::time_t unix_seconds = time.instant.unix_seconds();
  std::tm fields{};
  if (time.is_local && ::localtime_r(&unix_seconds, &fields) != nullptr) return fields;
  ::gmtime_r(&unix_seconds, &fields);
  fields.tm_zone = "UTC";
  return fields;
}

std::string format_time(const Time& time, std::string_view layout) {
  const std::tm fields = calendar_fields(time);
  std::string text;
  while (!layout.empty()) {
    auto part = format_fraction(layout, time.instant.nanos());
    if (!part) part = format_offset(layout, fields.tm_gmtoff);
    if (!part) part = format_name(layout, fields);
    if (!part) part = format_number(layout, fields);
    if (!part) part = LayoutPart{std::string(1, layout[0]), 1};
    text += part->text;
    layout.remove_prefix(part->length);
  }
  return text;
}

}  // namespace dkron::notify
