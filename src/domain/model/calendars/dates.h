// Dates as day numbers, counted from 1970-01-01.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/time.h"
#include "lib/base/time_zone.h"

namespace dkron::model {

inline constexpr std::int64_t kSecondsPerDay = 86'400;

inline std::int32_t day_number(std::chrono::year_month_day date) {
  return static_cast<std::int32_t>(std::chrono::sys_days(date).time_since_epoch().count());
}

inline std::chrono::year_month_day date_of(std::int32_t day) {
  return std::chrono::sys_days(std::chrono::days(day));
}

inline std::int32_t day_of_second(std::int64_t second) {
  return static_cast<std::int32_t>(std::chrono::floor<std::chrono::days>(seconds(second)).count());
}

inline std::int64_t second_of_day(std::int64_t second) {
  return second - day_of_second(second) * kSecondsPerDay;
}

// What the zone's clocks show at a Unix time, counted in the same way.
inline std::int64_t local_seconds(const TimeZone& zone, std::int64_t utc) {
  return utc + zone.to_civil(Instant::from_unix(utc)).utc_offset_seconds;
}

inline std::int32_t first_day_of_year(std::int32_t day, int years_later = 0) {
  return day_number((date_of(day).year() + std::chrono::years(years_later)) / 1 / 1);
}

// "2026-12-25"
inline std::string date_text(std::int32_t day) {
  return format_rfc3339(Instant::from_unix(day * kSecondsPerDay)).substr(0, 10);
}

inline std::optional<std::int32_t> read_date(std::string_view text) {
  const auto midnight = parse_rfc3339(std::string(text) + "T00:00:00Z");
  if (text.size() != 10 || !midnight || text.starts_with("0000")) return std::nullopt;
  return day_of_second(midnight->unix_seconds());
}

}  // namespace dkron::model
