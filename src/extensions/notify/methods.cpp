#include "extensions/notify/methods.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>

#include "extensions/notify/time_format.h"

namespace dkron::notify {
namespace {

// Holds the nanoseconds of any time.
__extension__ using WideNanos = __int128;

constexpr std::int64_t kNanosPerSecond = 1'000'000'000;
constexpr std::size_t kLayoutLimitBytes = 1024;
constexpr std::int64_t kDateStepLimit = 4'000'000;  // More days than 10,000 years have.

std::unexpected<Error> no_such_method(const std::string& name) {
  return invalid("can't evaluate field " + name);
}

std::unexpected<Error> wrong_arguments(const std::string& name, const char* wanted) {
  return invalid("wrong arguments for " + name + ": want " + wanted);
}

// Go converts a constant such as 3600e9 if it is whole.
std::optional<std::int64_t> whole_argument(const Value& value) {
  const double* real = value.as<double>();
  if (real == nullptr) return value.to_integer();
  if (std::trunc(*real) != *real || std::abs(*real) >= 0x1p63) return std::nullopt;
  return static_cast<std::int64_t>(*real);
}

// Dkron differs: a text such as "2h" is a duration too, which makes `.Duration` usable.
Result<Duration> duration_argument(const std::string& name, const List& arguments) {
  if (arguments.size() == 1) {
    if (const auto* text = arguments[0].as<std::string>()) return parse_duration(*text);
    if (const auto nanos = whole_argument(arguments[0])) return Duration(*nanos);
  }
  return wrong_arguments(name, "nanoseconds or a duration");
}

// Truncates toward zero, or rounds halves away from it.
WideNanos to_multiple(WideNanos nanos, Duration unit, bool rounds) {
  if (unit <= Duration(0)) return nanos;
  const WideNanos half = rounds ? unit.count() / 2 : 0;
  return (nanos < 0 ? nanos - half : nanos + half) / unit.count() * unit.count();
}

Value saturated_duration(WideNanos nanos) {
  return Duration(static_cast<std::int64_t>(
      std::clamp<WideNanos>(nanos, Duration::min().count(), Duration::max().count())));
}

Result<Value> call_duration_method(Duration duration, const std::string& name,
                                   const List& arguments) {
  const std::int64_t nanos = duration.count();
  if (name == "Round" || name == "Truncate") {
    const auto unit = duration_argument(name, arguments);
    if (!unit) return fail(unit.error());
    return saturated_duration(to_multiple(nanos, *unit, name == "Round"));
  }
  if (!arguments.empty()) return wrong_arguments(name, "none");
  if (name == "Hours") return Value(static_cast<double>(nanos) / 3600e9);
  if (name == "Minutes") return Value(static_cast<double>(nanos) / 60e9);
  if (name == "Seconds") return Value(static_cast<double>(nanos) / 1e9);
  if (name == "Milliseconds") return Value(nanos / 1'000'000);
  if (name == "Microseconds") return Value(nanos / 1'000);
  if (name == "Nanoseconds") return Value(nanos);
  if (name == "Abs") return saturated_duration(nanos < 0 ? -WideNanos{nanos} : nanos);
  return no_such_method(name);
}

// Add, Round and Truncate. Go counts multiples from the zero time.
Result<Value> shift_time(Time time, const std::string& name, const List& arguments) {
  const auto duration = duration_argument(name, arguments);
  if (!duration) return fail(duration.error());
  WideNanos nanos =
      WideNanos{time.instant.unix_seconds() - Instant::kZeroSeconds} * kNanosPerSecond +
      time.instant.nanos();
  nanos =
      name == "Add" ? nanos + duration->count() : to_multiple(nanos, *duration, name == "Round");
  time.instant =
      Instant::nearest(static_cast<std::int64_t>(nanos / kNanosPerSecond) + Instant::kZeroSeconds,
                       static_cast<std::int64_t>(nanos % kNanosPerSecond));
  return Value(time);
}

Result<Value> add_date(Time time, const List& arguments) {
  std::tm fields = calendar_fields(time);
  const std::array targets = {&fields.tm_year, &fields.tm_mon, &fields.tm_mday};
  for (std::size_t i = 0; i < targets.size(); ++i) {
    const auto step =
        arguments.size() == targets.size() ? whole_argument(arguments[i]) : std::nullopt;
    if (!step || *step < -kDateStepLimit || *step > kDateStepLimit)
      return wrong_arguments("AddDate", "years, months and days");
    *targets[i] += static_cast<int>(*step);
  }
  fields.tm_isdst = -1;
  const std::time_t unix_seconds = time.is_local ? std::mktime(&fields) : ::timegm(&fields);
  time.instant = Instant::nearest(unix_seconds, time.instant.nanos());
  return Value(time);
}

Result<Value> compare_time(Instant time, const std::string& name, const List& arguments) {
  const Time* argument = arguments.size() == 1 ? arguments[0].as<Time>() : nullptr;
  if (argument == nullptr) return wrong_arguments(name, "a time");
  const Instant other = argument->instant;
  if (name == "Sub") return Value(time - other);
  if (name == "Before") return Value(time < other);
  if (name == "After") return Value(time > other);
  if (name == "Equal") return Value(time == other);
  return Value(std::int64_t{time < other ? -1 : time > other ? 1 : 0});
}

Result<Value> read_time_field(const Time& time, const std::string& name) {
  const Instant instant = time.instant;
  const std::tm fields = calendar_fields(time);
  const std::pair<std::string_view, std::int64_t> numbers[] = {
      {"Unix", instant.unix_seconds()},
      {"UnixMilli", instant.unix_seconds() * 1'000 + instant.nanos() / 1'000'000},
      {"UnixMicro", instant.unix_seconds() * 1'000'000 + instant.nanos() / 1'000},
      {"UnixNano", instant.unix_nanos()},
      {"Year", fields.tm_year + 1900},
      {"YearDay", fields.tm_yday + 1},
      {"Day", fields.tm_mday},
      {"Hour", fields.tm_hour},
      {"Minute", fields.tm_min},
      {"Second", fields.tm_sec},
      {"Nanosecond", instant.nanos()}};
  for (const auto& [known, number] : numbers) {
    if (name == known) return Value(number);
  }
  if (name == "Month") return Value(NamedNumber{fields.tm_mon + 1, format_time(time, "January")});
  if (name == "Weekday") return Value(NamedNumber{fields.tm_wday, format_time(time, "Monday")});
  if (name == "IsZero") return Value(instant.is_zero());
  if (name == "IsDST") return Value(fields.tm_isdst > 0);
  if (name == "UTC" || name == "Local") return Value(Time{instant, name == "Local"});
  if (name == "Location") return Value(time.is_local ? "Local" : "UTC");
  return no_such_method(name);
}

Result<Value> call_time_method(const Time& time, const std::string& name, const List& arguments) {
  if (name == "Add" || name == "Round" || name == "Truncate")
    return shift_time(time, name, arguments);
  if (name == "AddDate") return add_date(time, arguments);
  if (name == "Sub" || name == "Before" || name == "After" || name == "Equal" || name == "Compare")
    return compare_time(time.instant, name, arguments);
  const std::string* text = arguments.size() == 1 ? arguments[0].as<std::string>() : nullptr;
  if (name == "Format") {
    if (text == nullptr || text->size() > kLayoutLimitBytes)
      return wrong_arguments(name, "a layout of at most 1024 bytes");
    Value formatted(format_time(time, *text));
    formatted.is_escaped = arguments[0].is_escaped;
    return formatted;
  }
  if (name == "In") {
    if (text == nullptr || (*text != "Local" && *text != "UTC"))
      return wrong_arguments(name, "the Location of a time");
    return Value(Time{time.instant, *text == "Local"});
  }
  auto field = read_time_field(time, name);
  if (field && !arguments.empty()) return wrong_arguments(name, "none");
  return field;
}

}  // namespace

Result<Value> call_method(const Value& receiver, const std::string& name, const List& arguments) {
  const Time* time = receiver.as<Time>();
  const Duration* duration = receiver.as<Duration>();
  if (time == nullptr && duration == nullptr && receiver.as<NamedNumber>() == nullptr)
    return no_such_method(name);
  if (name == "String" && arguments.empty()) return Value(receiver.print());
  if (time != nullptr) return call_time_method(*time, name, arguments);
  if (duration != nullptr) return call_duration_method(*duration, name, arguments);
  return no_such_method(name);
}

}  // namespace dkron::notify
