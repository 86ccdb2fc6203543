#include "domain/model/jobs/finish_by.h"

#include <cstddef>
#include <optional>
#include <string>

namespace dkron::model {
namespace {

constexpr std::size_t kFinishByLimitBytes = 32;

std::optional<Duration> parse_time_of_day(std::string text) {
  if (text.find(':') == 1) text.insert(0, "0");
  if (text.size() == 5) text += ":00";
  if (text.size() != 8) return std::nullopt;
  const auto time = parse_rfc3339("1970-01-01T" + text + "Z");
  return time ? std::optional(*time - Instant::from_unix(0)) : std::nullopt;
}

}  // namespace

Result<FinishBy> FinishBy::parse(std::string_view text) {
  if (text.size() <= kFinishByLimitBytes) {
    if (const auto time = parse_time_of_day(std::string(text))) return FinishBy(true, *time);
    const auto length = parse_duration(text);
    if (length && *length >= seconds(1) && *length <= kLimit) return FinishBy(false, *length);
  }
  return invalid(
      "finish_by must be a time of day from \"00:00\" to \"23:59:59\", or a duration from 1s to "
      "31d such as \"90m\"");
}

Instant FinishBy::deadline_of(Instant scheduled_at, const TimeZone& zone, Duration jitter) const {
  if (!is_time_of_day_) return scheduled_at + length_;
  const Instant after = scheduled_at - jitter;
  const Civil today = zone.to_civil(after).civil;
  const auto second = static_cast<int>(length_ / seconds(1));
  // A zone that moves across the date line skips a whole day.
  for (int day = today.day; day <= today.day + 2; ++day) {
    const auto found = zone.from_civil(normalize({today.year, today.month, day, 0, 0, second}));
    if (found.kind == TimeZone::Kind::Skipped) {
      if (found.transition > after) return found.transition;
    } else if (found.after > after) {
      return found.before > after ? found.before : found.after;
    }
  }
  return after + hours(24);
}

}  // namespace dkron::model
