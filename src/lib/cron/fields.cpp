#include "lib/cron/fields.h"

#include <optional>
#include <string>

#include "lib/base/assert.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"

namespace dkron::cron {
namespace {

struct Bounds {
  std::string_view field_name;
  std::uint64_t min;
  std::uint64_t max;
  // Three-letter names in lower case; the first stands for `min`.
  std::vector<std::string_view> names;
};

enum Position : std::size_t {
  kSecondField,
  kMinuteField,
  kHourField,
  kDayField,
  kMonthField,
  kWeekdayField
};

const Bounds& bounds_of(std::size_t field) {
  static const Bounds kBounds[] = {
      {"second", 0, 59, {}},
      {"minute", 0, 59, {}},
      {"hour", 0, 23, {}},
      {"day-of-month", 1, 31, {}},
      {"month",
       1,
       12,
       {"jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"}},
      {"day-of-week", 0, 6, {"sun", "mon", "tue", "wed", "thu", "fri", "sat"}}};
  return kBounds[field];
}

struct Field {
  std::uint64_t bits = 0;
  bool is_star = false;
};

// The error that Dkron 4 reports for a text that go::parse_int rejects.
std::string recorded_error(std::string_view text) {
  const std::string_view digits =
      text.starts_with('+') || text.starts_with('-') ? text.substr(1) : text;
  const bool is_number = !digits.empty() && digits.find_first_not_of("0123456789") == digits.npos;
  return "failed to parse int from " + std::string(text) + ": strconv.Atoi: parsing " +
         go::quote(text) + (is_number ? ": value out of range" : ": invalid syntax");
}

// Describes what the field accepts, and names the syntax of other schedulers if `text` uses it.
std::string hint_for(std::string_view text, const Bounds& bounds) {
  const std::string lower = ascii_lower(text);
  const std::size_t letters = lower.find_first_not_of("0123456789");
  const std::string suffix = letters == lower.npos ? std::string() : lower.substr(letters);
  std::string hint;
  if (lower == "h" || lower.starts_with("h(")) {
    hint = "the Jenkins syntax H is not supported, but ~ has the same purpose; ";
  } else if (suffix == "l" || suffix == "w" || suffix == "lw" || lower.find('#') != lower.npos) {
    hint =
        "write L, L-2, LW or 15W as the day of the month, and FRIL or FRI#3 as the day of the "
        "week; ";
  }
  hint += "the " + std::string(bounds.field_name) + " field accepts " + std::to_string(bounds.min) +
          "-" + std::to_string(bounds.max);
  if (!bounds.names.empty()) {
    hint += " or " + std::string(bounds.names.front()) + "-" + std::string(bounds.names.back());
  }
  return hint + ", *, lists, ranges and numeric steps such as */2";
}

Result<std::uint64_t> parse_number(std::string_view text, const Bounds& bounds) {
  const auto value = go::parse_int(text);
  if (!value) return invalid(recorded_error(text) + " (hint: " + hint_for(text, bounds) + ")");
  if (*value < 0) {
    return invalid("negative number (" + std::to_string(*value) +
                   ") not allowed: " + std::string(text));
  }
  return static_cast<std::uint64_t>(*value);
}

std::optional<std::uint64_t> find_name(std::string_view text, const Bounds& bounds) {
  if (text.size() != 3) return std::nullopt;
  const std::string lower = ascii_lower(text);
  for (std::size_t i = 0; i < bounds.names.size(); ++i) {
    if (bounds.names[i] == lower) return bounds.min + i;
  }
  return std::nullopt;
}

Result<std::uint64_t> parse_value(std::string_view text, const Bounds& bounds) {
  if (const auto named = find_name(text, bounds)) return *named;
  return parse_number(text, bounds);
}

struct Range {
  std::uint64_t start = 0;
  std::uint64_t end = 0;
  std::uint64_t step = 1;
  bool is_star = false;
  bool is_single = false;
};

bool is_day_of_week(const Bounds& bounds) {
  return &bounds == &bounds_of(kWeekdayField);
}

// `base` of a part: star, value or value-value. Behind a star nothing is looked at.
Result<Range> parse_base(std::string_view base, std::string_view part, const Bounds& bounds) {
  const auto ends = split_at(base, '-');
  Range range;
  range.is_single = ends.size() == 1;
  if (ends[0] == "*" || ends[0] == "?") {
    range.start = bounds.min;
    range.end = bounds.max;
    range.is_star = true;
    return range;
  }
  const auto start = parse_value(ends[0], bounds);
  if (!start) return fail(start.error());
  range.start = range.end = *start;
  if (ends.size() > 2) return invalid("too many hyphens: " + std::string(part));
  if (ends.size() == 2) {
    const auto end = parse_value(ends[1], bounds);
    if (!end) return fail(end.error());
    range.end = *end;
  }
  return range;
}

// The order of the checks decides which error is reported (spec engine 4.8).
Result<Range> parse_range(std::string_view part, const Bounds& bounds) {
  const auto pieces = split_at(part, '/');
  auto range = parse_base(pieces[0], part, bounds);
  if (!range) return range;
  const std::string shown(part);
  if (pieces.size() > 2) return invalid("too many slashes: " + shown);
  if (pieces.size() == 2) {
    const auto step = parse_number(pieces[1], bounds);
    if (!step) return fail(step.error());
    range->step = *step;
    if (range->is_single) range->end = bounds.max;
    if (range->step > 1) range->is_star = false;
  }
  // Sunday is also 7, so it can end a range.
  std::uint64_t highest = bounds.max;
  if (is_day_of_week(bounds) && range->start <= 7 && range->end <= 7) {
    if (range->start == 7 && range->end < 7) range->start = 0;
    if (range->end == 0 && range->start > 0) range->end = 7;
    highest = 7;
  }
  const auto number = [](std::uint64_t n) { return "(" + std::to_string(n) + ")"; };
  if (range->start < bounds.min) {
    return invalid("beginning of range " + number(range->start) + " below minimum " +
                   number(bounds.min) + ": " + shown);
  }
  if (range->end > highest) {
    return invalid("end of range " + number(range->end) + " above maximum " + number(bounds.max) +
                   ": " + shown);
  }
  if (range->start > range->end) {
    return invalid("beginning of range " + number(range->start) + " beyond end of range " +
                   number(range->end) + ": " + shown);
  }
  if (range->step == 0) return invalid("step of range should be a positive number: " + shown);
  return range;
}

constexpr std::size_t kStepWarningsLimit = 6;

// A step counts from the start of its range, so it is an interval only if it divides the field.
void check_step(std::string_view part, const Range& range, std::size_t position, Remarks* remarks) {
  const Bounds& bounds = bounds_of(position);
  if (range.step == 1 || remarks->warnings.size() >= kStepWarningsLimit) return;
  const std::string subject =
      "in the " + std::string(bounds.field_name) + " field, " + std::string(part);
  std::string advice;
  if (position <= kDayField)
    advice = "; for a fixed interval, use @every " + std::to_string(range.step) + "smhd"[position];
  if (range.step > range.end - range.start) {
    // */60 and */24 mean what they seem to.
    if (range.step == bounds.max - bounds.min + 1 && position != kDayField) return;
    remarks->warnings.push_back(subject + " selects only " + std::to_string(range.start) + advice);
  } else if (range.is_single && position <= kHourField && (bounds.max + 1) % range.step != 0) {
    static constexpr std::string_view kPeriods[] = {"minute", "hour", "day"};
    remarks->warnings.push_back(subject + " starts again every " + std::string(kPeriods[position]) +
                                ", so the intervals are uneven" + advice);
  }
}

std::optional<std::uint64_t> read_between(std::string_view text, std::int64_t low,
                                          std::int64_t high) {
  const auto value = go::parse_int(text);
  if (!value || !go::is_digit(text.front()) || *value < low || *value > high) return std::nullopt;
  return static_cast<std::uint64_t>(*value);
}

// L, L-n, LW, L-nW or dW. False when `lower` is none of them.
bool add_special_day(std::string_view lower, SpecialDays* special) {
  const bool is_workday = lower.ends_with('w');
  if (is_workday) lower.remove_suffix(1);
  if (lower == "l" || lower.starts_with("l-")) {
    const auto before = lower == "l" ? 0 : read_between(lower.substr(2), 0, 30);
    if (before) (is_workday ? special->workday_before_last : special->before_last) |= 1U << *before;
    return before.has_value();
  }
  const auto day = is_workday ? read_between(lower, 1, 31) : std::nullopt;
  if (day) special->workday_near |= 1U << *day;
  return day.has_value();
}

// fri#3 or fril. False when `lower` is neither.
bool add_special_weekday(std::string_view lower, SpecialDays* special) {
  const std::size_t end = lower.ends_with('l') ? lower.size() - 1 : lower.find('#');
  if (end == lower.npos) return false;
  const auto occurrence =
      lower[end] == 'l' ? SpecialDays::kLastOccurrence : read_between(lower.substr(end + 1), 1, 5);
  auto weekday = find_name(lower.substr(0, end), bounds_of(kWeekdayField));
  if (!weekday) weekday = read_between(lower.substr(0, end), 0, 7);
  if (!weekday || !occurrence) return false;
  special->weekday_occurrences |= SpecialDays::occurrence_bit(*weekday % 7, *occurrence);
  return true;
}

Result<Field> parse_field(std::string_view text, std::size_t position, SpecialDays* special,
                          Remarks* remarks) {
  const Bounds& bounds = bounds_of(position);
  // Most fields are one number or a star, which need no splitting and cause no remarks.
  if (text == "*")
    return Field{(std::uint64_t{2} << bounds.max) - (std::uint64_t{1} << bounds.min), true};
  if (const auto number = whole_number(text);
      number && *number >= bounds.min && *number <= bounds.max)
    return Field{std::uint64_t{1} << *number};
  Field field;
  bool has_special = false;
  for (const std::string_view part : split_at(text, ',')) {
    if (part.empty()) continue;
    if ((position == kDayField && add_special_day(ascii_lower(part), special)) ||
        (position == kWeekdayField && add_special_weekday(ascii_lower(part), special))) {
      has_special = true;
      continue;
    }
    const auto range = parse_range(part, bounds);
    if (!range) return fail(range.error());
    check_step(part, *range, position, remarks);
    if ((part.starts_with("*-") || part.starts_with("?-")) && !field.is_star)
      remarks->warnings.push_back(std::string(part) + " is read as *; a range needs two values");
    field.is_star = field.is_star || range->is_star;
    // `end` is below 64 here, so a step beyond it ends the loop without any overflow.
    for (std::uint64_t n = range->start; n <= range->end; n += range->step) {
      field.bits |= std::uint64_t{1} << (position == kWeekdayField ? n % 7 : n);
    }
  }
  if (field.bits == 0 && !has_special)
    return invalid("field selects nothing: " + std::string(text));
  return field;
}

void check_combination(const std::vector<std::string_view>& texts, const Field* fields,
                       Remarks* remarks) {
  // AWS writes minute, hour, day, month, weekday and year, with ? in one of the two day fields.
  if (texts[kHourField] == "?" || texts[kMonthField] == "?") {
    const std::string_view first = texts[kSecondField];
    const bool has_step = first.starts_with("0/") || first.starts_with("*/");
    remarks->warnings.push_back(
        "the schedule has the form of AWS, which starts with the minute, but here the first field "
        "is the second" +
        (has_step ? ", so the job runs every " + std::string(first.substr(2)) + " seconds" : "") +
        "; put 0 in front, remove the year, and write weekdays as names");
    return;
  }
  if (fields[kSecondField].is_star && !fields[kMinuteField].is_star) {
    remarks->warnings.emplace_back(
        "the first field is the second, so * runs the job 60 times in each selected minute; "
        "write 0 to run it once");
  }
  if (!fields[kDayField].is_star && !fields[kWeekdayField].is_star) {
    remarks->warnings.emplace_back(
        "the job runs on days that match either the day of the month or the day of the week; "
        "for the first Monday of a month, write * and MON#1");
  }
  const std::string weekdays = ascii_lower(texts[kWeekdayField]);
  const bool is_like_quartz =
      texts[kDayField] == "?" || weekdays.find_first_of("#l") != weekdays.npos;
  if (is_like_quartz && go::is_digit(weekdays.front())) {
    remarks->warnings.emplace_back(
        "as a day of the week, 1 is Monday, whereas in Quartz it is Sunday; use names such as MON");
  }
}

}  // namespace

Result<FieldSet> parse_fields(const std::vector<std::string_view>& texts, Remarks* remarks) {
  DK_ASSERT(texts.size() == 6);
  Field fields[6];
  SpecialDays special;
  for (std::size_t i = 0; i < 6; ++i) {
    const auto field = parse_field(texts[i], i, &special, remarks);
    if (!field) return fail(field.error());
    fields[i] = *field;
  }
  check_combination(texts, fields, remarks);
  return FieldSet{fields[0].bits,    fields[1].bits, fields[2].bits,    fields[3].bits,
                  fields[4].bits,    fields[5].bits, fields[2].is_star, fields[3].is_star,
                  fields[5].is_star, special};
}

}  // namespace dkron::cron
