#include "tools/jobfile/convert/times.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <span>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron::jobfile {
namespace {

constexpr std::array<std::string_view, 7> kWeekdayNames = {
    "sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"};
constexpr std::array<std::string_view, 12> kMonthNames = {
    "january", "february", "march",     "april",   "may",      "june",
    "july",    "august",   "september", "october", "november", "december"};

int find_english_name(std::span<const std::string_view> names, std::string_view name, int first) {
  const std::string lower = ascii_lower(name);
  const auto found = std::ranges::find_if(
      names, [&lower](std::string_view known) { return known.starts_with(lower); });
  return lower.size() < 3 || found == names.end() ? -1
                                                  : first + static_cast<int>(found - names.begin());
}

// "1-5,9"
std::string list_values(const Values& values, bool are_weekdays) {
  const auto word = [are_weekdays](int value) {
    return are_weekdays ? std::string(weekday_name(value)) : std::to_string(value);
  };
  std::vector<std::string> parts;
  for (const int first : values) {
    if (values.contains(first - 1)) continue;
    int last = first;
    while (values.contains(last + 1)) ++last;
    parts.push_back(last == first ? word(first)
                                  : fmt::format("{}{}{}", word(first),
                                                last == first + 1 ? ',' : '-', word(last)));
  }
  return fmt::format("{}", fmt::join(parts, ","));
}

std::string cron_field(const Values& values, int lowest, int highest) {
  if (values == value_range(lowest, highest)) return "*";
  const int first = *values.begin();
  const int step = values.size() < 2 ? 1 : *std::next(values.begin()) - first;
  const int last = *values.rbegin();
  if (step == 1 || values != value_range(first, last, step)) return list_values(values, false);
  if (first == lowest && last + step == highest + 1) return fmt::format("*/{}", step);
  return values.size() < 4 ? list_values(values, false)
                           : fmt::format("{}-{}/{}", first, last, step);
}

std::string day_field(const Times& times) {
  if (!times.counts_days_from_end) return cron_field(times.days, 1, 31);
  std::vector<std::string> parts;
  parts.reserve(times.days.size());
  for (const int day : times.days) parts.push_back(day == 1 ? "L" : fmt::format("L-{}", day - 1));
  return fmt::format("{}", fmt::join(parts, ","));
}

// "mon#1" if the days are whole weeks of the month, such as 1 to 7. Otherwise empty.
std::string nth_weekday_field(const Times& times) {
  std::vector<std::string> parts;
  Values covered;
  for (int week = 1; week <= (times.counts_days_from_end ? 1 : 5); ++week) {
    if (!times.days.contains(7 * week - 6)) continue;
    covered.merge(value_range(7 * week - 6, std::min(7 * week, 31)));
    for (const int weekday : times.weekdays) {
      parts.push_back(times.counts_days_from_end
                          ? fmt::format("{}L", weekday_name(weekday))
                          : fmt::format("{}#{}", weekday_name(weekday), week));
    }
  }
  return covered == times.days ? fmt::format("{}", fmt::join(parts, ",")) : "";
}

}  // namespace

Values value_range(int first, int last, int step) {
  Values values;
  for (int value = first; value <= last; value += step) values.insert(value);
  return values;
}

Result<int> read_number(std::string_view text) {
  if (text.empty() || text.size() > 9 || !std::ranges::all_of(text, go::is_digit))
    return invalid(go::quote(text.substr(0, 64)) + " is not a whole number");
  return static_cast<int>(go::parse_int(text).value());
}

int find_weekday(std::string_view name) {
  return find_english_name(kWeekdayNames, name, 0);
}

int find_month(std::string_view name) {
  return find_english_name(kMonthNames, name, 1);
}

std::string_view weekday_name(int weekday) {
  return kWeekdayNames.at(static_cast<std::size_t>(weekday)).substr(0, 3);
}

JobTimes to_job_times(const Times& times) {
  JobTimes result{.schedule = "", .years = times.years};
  std::string days = day_field(times);
  std::string weekdays = times.weekdays.size() == 7 ? "*" : list_values(times.weekdays, true);
  const bool restricts_both = days != "*" && weekdays != "*";
  if (times.either_day_suffices && !restricts_both) {
    days = weekdays = "*";
  } else if (!times.either_day_suffices && restricts_both) {
    weekdays = nth_weekday_field(times);
    if (weekdays.empty()) result.weekdays = times.weekdays;
    (weekdays.empty() ? weekdays : days) = "*";
  }
  result.schedule = fmt::format("{} {} {} {} {} {}", cron_field(times.seconds, 0, 59),
                                cron_field(times.minutes, 0, 59), cron_field(times.hours, 0, 23),
                                days, cron_field(times.months, 1, 12), weekdays);
  return result;
}

}  // namespace dkron::jobfile
