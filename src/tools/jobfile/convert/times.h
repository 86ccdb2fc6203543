// The times that another scheduler's expression selects, and how a job expresses them.
//
// Pure functions, thread-safe.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"

namespace dkron::jobfile {

using Values = std::set<int>;

// From `first` to `last`, both included.
Values value_range(int first, int last, int step = 1);
// Up to nine digits, without a sign.
Result<int> read_number(std::string_view text);
// An English name of three or more letters, in any case. Sunday is 0, January 1. Otherwise -1.
int find_weekday(std::string_view name);
int find_month(std::string_view name);

struct Times {
  Values seconds{0};
  Values minutes{0};
  Values hours{0};
  Values days = value_range(1, 31);
  bool counts_days_from_end = false;  // Then 1 is the last day of the month.
  Values months = value_range(1, 12);
  Values weekdays = value_range(0, 6);
  bool either_day_suffices = false;  // Otherwise a day must be in both `days` and `weekdays`.
  Values years{};                    // Empty: every year.
  std::string timezone{};
  std::string dst_policy = "reference";
};

// The first five fields of a crontab line, or one such as @daily, as Vixie cron reads them.
Result<Times> parse_cron_times(const std::vector<std::string_view>& fields);
// A calendar event of systemd.time(7).
Result<Times> parse_on_calendar(std::string_view expression);

// A cron expression has no years, and cannot require both a day of the month and a weekday.
// Calendars supply those conditions.
struct JobTimes {
  std::string schedule;
  Values years{};
  Values weekdays{};  // Empty: `schedule` needs no such condition.
};
JobTimes to_job_times(const Times& times);

std::string_view weekday_name(int weekday);  // "sun"

}  // namespace dkron::jobfile
