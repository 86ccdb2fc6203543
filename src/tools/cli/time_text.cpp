#include "tools/cli/time_text.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/text/go_text.h"

namespace dkron::cli {
namespace {

std::string in_two_units(Duration length, Duration large, const char* large_name, Duration small,
                         const char* small_name) {
  const auto rest = length % large / small;
  return std::to_string(length / large) + large_name +
         (rest == 0 ? "" : std::to_string(rest) + small_name);
}

std::string with_date_for_day(const std::string& text, Instant now, const TimeZone& zone) {
  for (const auto& [word, days] :
       {std::pair<std::string, int>("yesterday", -1), {"today", 0}, {"tomorrow", 1}}) {
    if (!text.starts_with(word)) continue;
    const Instant day = now + seconds(zone.to_civil(now).utc_offset_seconds) + hours(24) * days;
    return format_rfc3339(day).substr(0, 10) + text.substr(word.size());
  }
  return text;
}

}  // namespace

bool prints_to_terminal() {
  static const bool is_terminal = ::isatty(STDOUT_FILENO) == 1;
  return is_terminal;
}

std::string readable_time(Instant time) {
  if (!prints_to_terminal()) return format_rfc3339(time.floor_seconds());
  const std::string text =
      format_rfc3339(time.floor_seconds(), TimeZone::local().to_civil(time).utc_offset_seconds);
  return text.substr(0, 10) + " " + text.substr(11, 8) + " " +
         (text.ends_with('Z') ? "UTC" : text.substr(19));
}

std::string readable_duration(Duration length) {
  length = std::max(length, Duration(0));
  if (length < seconds(1)) return std::to_string(length / milliseconds(1)) + "ms";
  if (length < minutes(1)) return format_duration(length - length % milliseconds(100));
  if (length < hours(1)) return in_two_units(length, minutes(1), "m", seconds(1), "s");
  if (length < hours(24)) return in_two_units(length, hours(1), "h", minutes(1), "m");
  return in_two_units(length, hours(24), "d", hours(1), "h");
}

std::string relative_time(Instant time, Instant now) {
  if (time.is_zero()) return "-";
  const Duration distance = time > now ? time - now : now - time;
  if (distance < seconds(1)) return "now";
  const std::string text = readable_duration(std::chrono::floor<seconds>(distance));
  return time > now ? "in " + text : text + " ago";
}

std::optional<Instant> parse_time_argument(const std::string& text, Instant now, Instant base,
                                           const TimeZone& zone) {
  if (text == "now") return now;
  if (text.starts_with("now-") || text.starts_with("now+"))
    return parse_time_argument(text.substr(3), now, now, zone);
  if (text.starts_with('+') || text.starts_with('-')) {
    const auto offset = parse_duration(text);
    return offset ? std::optional(base + *offset) : std::nullopt;
  }
  std::string full = with_date_for_day(text, now, zone);
  if (full.size() == 10) full += "T00:00";
  if (full.size() == 16) full += ":00";
  if (full.size() > 10 && full[10] == ' ') full[10] = 'T';
  if (full.ends_with(" UTC")) full.replace(full.size() - 4, 4, "Z");
  if (full.size() > 19 && full[19] == ' ') full.erase(19, 1);
  if (const auto time = parse_rfc3339(full)) return *time;
  const auto local = parse_rfc3339(full + "Z");
  if (!local) return std::nullopt;
  return zone.from_civil(TimeZone::utc().to_civil(*local).civil).before;
}

Result<Instant> read_time_argument(const std::string& text, const TimeZone& zone) {
  const Instant now = system_clock().wall().floor_seconds();
  if (const auto time = parse_time_argument(text, now, now, zone)) return *time;
  return invalid(
      "invalid time " + go::quote(text) +
      ": write 2026-03-01T02:00:00Z, 2026-03-01, yesterday, \"today 02:00\", now, 2h, -2h or +2h");
}

}  // namespace dkron::cli
