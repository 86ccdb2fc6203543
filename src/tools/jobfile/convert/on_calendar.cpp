// The calendar events of systemd.time(7): [WEEKDAYS] [[YEAR-]MONTH-DAY] [HOUR:MINUTE[:SECOND]]
// [ZONE].
#include <fmt/format.h>

#include <utility>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/time_zone.h"
#include "tools/jobfile/convert/times.h"

namespace dkron::jobfile {
namespace {

struct EventComponent {
  std::string_view name;
  Values Times::* values;
  int lowest;
  int highest;
  bool counts_down = false;
};

constexpr EventComponent kYearComponent{"year", &Times::years, 1970, 2199};
constexpr EventComponent kMonthComponent{"month", &Times::months, 1, 12};
constexpr EventComponent kDayComponent{"day", &Times::days, 1, 31};
constexpr EventComponent kLastDayComponent{"day after ~", &Times::days, 1, 28, true};
constexpr EventComponent kTimeComponents[] = {{"hour", &Times::hours, 0, 23},
                                              {"minute", &Times::minutes, 0, 59},
                                              {"second", &Times::seconds, 0, 59}};

Result<int> read_event_value(std::string_view text, const EventComponent& component) {
  const std::size_t point = text.find('.');
  if (point != text.npos && component.values == &Times::seconds) {
    if (text.find_first_not_of('0', point + 1) != text.npos)
      return invalid("a job cannot run at a fraction of a second");
    text = text.substr(0, point);
  }
  auto value = read_number(text);
  if (!value) return value;
  if (component.values == &Times::years && *value < 100) *value += *value < 70 ? 2000 : 1900;
  if (*value >= component.lowest && *value <= component.highest) return value;
  return invalid(
      fmt::format("{} is not between {} and {}", *value, component.lowest, component.highest));
}

// A, A..B, A/STEP or A..B/STEP.
Result<Values> read_event_range(std::string_view text, const EventComponent& component) {
  const std::size_t slash = text.find('/');
  const auto step = slash == text.npos ? 1 : read_number(text.substr(slash + 1));
  if (!step) return fail(step.error());
  if (*step == 0) return invalid("a repetition must not be 0");
  text = text.substr(0, slash);
  const std::size_t dots = text.find("..");
  const auto first = read_event_value(text.substr(0, dots), component);
  const auto last = dots == text.npos ? first : read_event_value(text.substr(dots + 2), component);
  if (!first || !last) return fail(first ? last.error() : first.error());
  if (*last < *first) return invalid(fmt::format("the range {} ends before it starts", text));
  if (dots != text.npos || slash == text.npos) return value_range(*first, *last, *step);
  // A repetition always moves toward the end of the month.
  return component.counts_down ? value_range((*first - 1) % *step + 1, *first, *step)
                               : value_range(*first, component.highest, *step);
}

Result<void> read_event_component(std::string_view text, const EventComponent& component,
                                  Times* times) {
  Values& values = times->*component.values;
  values.clear();
  if (text == "*") {
    if (component.values != &Times::years)
      values = value_range(component.lowest, component.highest);
    return {};
  }
  for (const std::string_view part : split_at(text, ',')) {
    auto range = read_event_range(part, component);
    if (!range) return invalid(fmt::format("{}: {}", component.name, range.error().message));
    values.merge(*range);
  }
  return {};
}

// The week starts on Monday.
Result<void> read_event_weekdays(std::string_view text, Times* times) {
  if (text.ends_with(',')) text.remove_suffix(1);
  times->weekdays.clear();
  for (const std::string_view part : split_at(text, ',')) {
    const int first = find_weekday(part.substr(0, part.find_first_of(".-")));
    const int last = find_weekday(part.substr(part.find_last_of(".-") + 1));
    if (first < 0 || last < 0 || (last + 6) % 7 < (first + 6) % 7)
      return invalid(go::quote(part) + " is not a weekday or a range within Mon..Sun");
    for (const int day : value_range((first + 6) % 7, (last + 6) % 7))
      times->weekdays.insert((day + 1) % 7);
  }
  return {};
}

Result<void> read_event_date(std::string_view text, Times* times) {
  const std::size_t before_day = text.find_last_of("-~");
  const auto head = split_at(text.substr(0, before_day), '-');
  if (before_day == text.npos || head.size() > 2)
    return invalid(go::quote(text) + " is not a date or a time");
  const std::string_view day = text.substr(before_day + 1);
  times->counts_days_from_end = text[before_day] == '~' && day != "*";
  return read_event_component(head.size() == 2 ? head.front() : "*", kYearComponent, times)
      .and_then([&] { return read_event_component(head.back(), kMonthComponent, times); })
      .and_then([&] {
        return read_event_component(
            day, times->counts_days_from_end ? kLastDayComponent : kDayComponent, times);
      });
}

Result<void> read_event_time(std::string_view text, Times* times) {
  const auto parts = split_at(text, ':');
  if (parts.size() > 3) return invalid(go::quote(text) + " is not a time");
  for (std::size_t i = 0; i < parts.size(); ++i) {
    if (auto read = read_event_component(parts[i], kTimeComponents[i], times); !read) return read;
  }
  return {};
}

std::string_view expand_event_shorthand(std::string_view word) {
  static constexpr std::pair<std::string_view, std::string_view> kShorthands[] = {
      {"minutely", "*:*"},        {"hourly", "*:0"},       {"daily", "0:0"},
      {"weekly", "Mon"},          {"monthly", "*-1"},      {"quarterly", "1,4,7,10-1"},
      {"yearly", "1-1"},          {"annually", "1-1"},     {"semiannually", "1,7-1"},
      {"semi-annually", "1,7-1"}, {"biannually", "1,7-1"}, {"bi-annually", "1,7-1"}};
  for (const auto& [name, meaning] : kShorthands) {
    if (name == ascii_lower(word)) return meaning;
  }
  return word;
}

bool starts_with_letter(std::string_view word) {
  return ascii_lower(word.front()) >= 'a' && ascii_lower(word.front()) <= 'z';
}

}  // namespace

Result<Times> parse_on_calendar(std::string_view expression) {
  std::vector<std::string_view> words = go::fields(expression);
  Times times{.dst_policy = "skip"};
  if (words.size() > 1 && starts_with_letter(words.back())) {
    if (const auto zone = TimeZone::load(words.back()); !zone) return fail(zone.error());
    times.timezone = words.back();
    words.pop_back();
  }
  if (words.empty()) return invalid("the expression is empty");
  if (words.size() == 1) words[0] = expand_event_shorthand(words[0]);
  auto word = words.begin();
  Result<void> read;
  if (starts_with_letter(*word)) read = read_event_weekdays(*word++, &times);
  if (read && word != words.end() && word->find(':') == word->npos)
    read = read_event_date(*word++, &times);
  if (read && word != words.end() && word->find(':') != word->npos)
    read = read_event_time(*word++, &times);
  if (!read) return fail(read.error());
  if (word != words.end()) return invalid("unexpected " + go::quote(*word));
  return times;
}

}  // namespace dkron::jobfile
