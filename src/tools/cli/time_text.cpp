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

// `text` is RFC 3339.
std::string with_spaced_parts(const std::string& text) {
  return text.substr(0, 10) + " " + text.substr(11, 8) + " " +
         (text.ends_with('Z') ? "UTC" : text.substr(text.size() - 6));
}

std::string time_in_zone(Instant time, const TimeZone& zone) {
  return with_spaced_parts(
      format_rfc3339(time.floor_seconds(), zone.to_civil(time).utc_offset_seconds));
}

// Whether the word after `before` is to be copied, so that it must stay one word.
bool precedes_argument(std::string_view before) {
  if (std::ranges::count(before.substr(before.rfind('\n') + 1), '`') % 2 == 1) return true;
  before.remove_suffix(before.ends_with(' ') ? 1 : 0);
  const std::string_view word = before.substr(before.find_last_of(" \n\"") + 1);
  return word.starts_with("--") || word == "@at" || word == "@every";
}

// The length of a duration of a second or more, such as "24h0m0s", at the start of `text`, or 0.
std::size_t measure_duration(std::string_view text) {
  const std::string_view word = text.substr(0, text.find_first_of(" \n),;:"));
  const std::string_view bare = word.substr(0, word.find_last_not_of('.') + 1);
  const auto length = parse_duration(bare);
  return length && *length >= seconds(1) && format_duration(*length) == bare ? bare.size() : 0;
}

}  // namespace

bool prints_to_terminal() {
  static const bool is_terminal = ::isatty(STDOUT_FILENO) == 1;
  return is_terminal;
}

std::string readable_time(Instant time) {
  return prints_to_terminal() ? time_in_zone(time, TimeZone::local())
                              : format_rfc3339(time.floor_seconds());
}

std::string exact_time(Instant time) {
  return prints_to_terminal() ? readable_time(time) : format_rfc3339(time);
}

std::string shown_duration(Duration length, const std::string& for_programs) {
  return prints_to_terminal() ? readable_duration(length) : for_programs;
}

std::string zoned_time(const std::string& rfc3339) {
  return prints_to_terminal() && parse_rfc3339(rfc3339) ? with_spaced_parts(rfc3339) : rfc3339;
}

std::string with_shown_times(const std::string& sentences) {
  return prints_to_terminal() ? with_local_times(sentences, TimeZone::local()) : sentences;
}

std::string with_local_times(std::string_view sentences, const TimeZone& zone) {
  constexpr std::string_view kTimeCharacters = "0123456789-:.+TZ";
  std::string text;
  for (std::size_t at = 0; at < sentences.size();) {
    std::string_view word =
        sentences.substr(at, sentences.find_first_not_of(kTimeCharacters, at) - at);
    word = word.substr(0, word.find_last_not_of(":.") + 1);
    if (word.empty()) word = sentences.substr(at, 1);
    const bool starts_number =
        go::is_digit(word.front()) &&
        (at == 0 || std::string_view(" \n(").find(sentences[at - 1]) != word.npos);
    const Instant time = starts_number ? parse_rfc3339(word).value_or(Instant()) : Instant();
    const std::size_t duration = starts_number ? measure_duration(sentences.substr(at)) : 0;
    if ((time.is_zero() && duration == 0) || precedes_argument(sentences.substr(0, at))) {
      text += word;
    } else if (duration > 0) {
      word = sentences.substr(at, duration);
      text += readable_duration(parse_duration(word).value_or(Duration(0)));
    } else {
      text += time_in_zone(time, zone);
    }
    at += word.size();
  }
  return text;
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
