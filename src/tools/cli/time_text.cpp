#include "tools/cli/time_text.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>

namespace dkron::cli {
namespace {

std::string in_two_units(Duration length, Duration large, const char* large_name, Duration small,
                         const char* small_name) {
  const auto rest = length % large / small;
  return std::to_string(length / large) + large_name +
         (rest == 0 ? "" : std::to_string(rest) + small_name);
}

}  // namespace

std::string readable_time(Instant time) {
  static const bool is_terminal = ::isatty(STDOUT_FILENO) == 1;
  if (!is_terminal) return format_rfc3339(time.floor_seconds());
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
  if (text.starts_with('+') || text.starts_with('-')) {
    const auto offset = parse_duration(text);
    return offset ? std::optional(base + *offset) : std::nullopt;
  }
  if (const auto time = parse_rfc3339(text)) return *time;
  const auto midnight = parse_rfc3339(text + "T00:00:00Z");
  if (!midnight) return std::nullopt;
  return zone.from_civil(TimeZone::utc().to_civil(*midnight).civil).before;
}

}  // namespace dkron::cli
