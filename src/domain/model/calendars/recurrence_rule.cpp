#include "domain/model/calendars/recurrence_rule.h"

#include <libical/ical.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "domain/model/calendars/dates.h"
#include "lib/base/text/go_text.h"

namespace dkron::model {
namespace {

constexpr std::string_view kWeekdayCodes[] = {"SU", "MO", "TU", "WE", "TH", "FR", "SA"};
constexpr std::size_t kRuleLimitBytes = 1'024;

unsigned weekday_of(std::int32_t day) {
  return std::chrono::weekday(std::chrono::sys_days(std::chrono::days(day))).c_encoding();
}

Result<std::vector<std::int64_t>> read_numbers(const std::string& name, std::string list,
                                               std::int64_t lowest, std::int64_t highest) {
  std::ranges::replace(list, ',', ' ');
  std::vector<std::int64_t> numbers;
  for (const std::string_view item : go::fields(list)) {
    const std::int64_t number = go::parse_int(item).value_or(0);
    if (number == 0 || number < lowest || number > highest)
      return invalid(name + " has the invalid value " + go::quote(item));
    numbers.push_back(number);
  }
  if (numbers.empty()) return invalid(name + " has no value");
  return numbers;
}

// Whether `wanted` includes the `index`th of `count`. Negative numbers count from the end.
bool selects(const std::vector<std::int64_t>& wanted, std::int64_t index, std::int64_t count) {
  return wanted.empty() || std::ranges::any_of(wanted, [=](std::int64_t number) {
           return number == index + 1 || number == index - count;
         });
}

}  // namespace

Result<RecurrenceRule> RecurrenceRule::parse(std::string_view text) {
  if (text.size() > kRuleLimitBytes) return invalid("it is longer than 1,024 bytes");
  std::string words;
  for (const char c : text) {
    if (c != ' ' && c != '\t' && c != '\\') words += c == ';' ? ' ' : c;
  }
  RecurrenceRule rule;
  std::set<std::string> seen;
  for (const std::string_view part : go::fields(words)) {
    const std::string name(part.substr(0, part.find('=')));
    if (!seen.insert(name).second) return invalid(name + " is given twice");
    const auto taken =
        rule.take(name, std::string(part.substr(std::min(name.size() + 1, part.size()))));
    if (!taken) return fail(taken.error());
  }
  if (!seen.contains("FREQ")) return invalid("FREQ is missing");
  const bool is_yearly = rule.frequency_ == Frequency::Yearly;
  const bool has_ordinal =
      rule.has("BYDAY") && std::ranges::any_of(rule.parts_["BYDAY"], go::is_digit);
  if (!is_yearly && (rule.has("BYYEARDAY") || !rule.weeks_.empty()))
    return invalid("BYYEARDAY and BYWEEKNO need FREQ=YEARLY");
  if (has_ordinal && (rule.frequency_ < Frequency::Monthly || !rule.weeks_.empty()))
    return invalid("a numbered BYDAY needs FREQ=MONTHLY or FREQ=YEARLY, without BYWEEKNO");
  return rule;
}

Result<void> RecurrenceRule::take(const std::string& name, std::string value) {
  const auto numbers = [&](std::int64_t lowest, std::int64_t highest, auto store) {
    return read_numbers(name, value, lowest, highest).transform(store);
  };
  if (name == "FREQ") {
    static constexpr std::string_view kNames[] = {"DAILY", "WEEKLY", "MONTHLY", "YEARLY"};
    const auto* found = std::ranges::find(kNames, value);
    if (found == std::end(kNames))
      return invalid(
          "a calendar holds whole days, so FREQ must be DAILY, WEEKLY, MONTHLY or YEARLY");
    frequency_ = static_cast<Frequency>(found - std::begin(kNames));
  } else if (name == "INTERVAL") {
    return numbers(1, 10'000, [this](const auto& list) { interval_ = list.front(); });
  } else if (name == "COUNT") {
    return numbers(1, INT32_MAX, [this](const auto& list) { count_ = list.front(); });
  } else if (name == "BYSETPOS") {
    return numbers(-366, 366, [this](const auto& list) { positions_ = list; });
  } else if (name == "BYWEEKNO") {
    return numbers(-53, 53, [this](const auto& list) { weeks_ = list; });
  } else if (name == "UNTIL") {
    until_ = std::move(value);
  } else if (name == "WKST") {
    const auto* found = std::ranges::find(kWeekdayCodes, value);
    if (found == std::end(kWeekdayCodes)) return invalid("WKST is not a day of the week");
    first_weekday_ = static_cast<unsigned>(found - std::begin(kWeekdayCodes));
  } else if (name == "BYHOUR" || name == "BYMINUTE" || name == "BYSECOND") {
    if (!go::parse_int(value))
      return invalid("a calendar holds whole days, so " + name + " can have only one value");
  } else if (name == "BYYEARDAY") {
    parts_[name] = value;
    return numbers(-366, 366, [](const auto&) {});
  } else if (name == "BYMONTHDAY") {
    parts_[name] = value;
    return numbers(-31, 31, [this](const auto& list) { month_days_ = list; });
  } else if (name == "BYMONTH") {
    parts_[name] = value;
    return numbers(1, 12, [this](const auto& list) { months_ = list; });
  } else if (name == "BYDAY") {
    parts_[name] = std::move(value);
  } else if (!name.starts_with("X-")) {
    return invalid("the part " + go::quote(name) + " is not supported");
  }
  return {};
}

std::string RecurrenceRule::warning() const {
  if (frequency_ != Frequency::Yearly || !has("BYMONTHDAY") || has("BYMONTH") || has("BYYEARDAY") ||
      !weeks_.empty())
    return "";
  return "a yearly rule with BYMONTHDAY but no BYMONTH recurs in every month; add BYMONTH";
}

// A rule without interval that selects the same days in every month or year, whatever day it
// starts on.
std::string RecurrenceRule::library_rule(std::int32_t start) const {
  static constexpr std::string_view kEveryDay = "SU,MO,TU,WE,TH,FR,SA";
  auto parts = parts_;
  parts["FREQ"] = frequency_ == Frequency::Yearly && weeks_.empty() ? "YEARLY" : "MONTHLY";
  const bool has_days = has("BYDAY") || has("BYMONTHDAY") || has("BYYEARDAY");
  if (has("BYYEARDAY")) {
    parts["FREQ"] = "YEARLY";
    parts.erase("BYMONTH");
    parts.erase("BYMONTHDAY");
  } else if (!has_days && (frequency_ == Frequency::Daily || !weeks_.empty())) {
    parts["BYDAY"] = kEveryDay;
  } else if (!has_days && frequency_ == Frequency::Weekly) {
    parts["BYDAY"] = kWeekdayCodes[weekday_of(start)];
  } else if (!has_days) {
    parts["BYMONTHDAY"] = std::to_string(static_cast<unsigned>(date_of(start).day()));
    if (frequency_ == Frequency::Yearly)
      parts.emplace("BYMONTH", std::to_string(static_cast<unsigned>(date_of(start).month())));
  } else if (!warning().empty()) {
    parts["BYMONTH"] = "1,2,3,4,5,6,7,8,9,10,11,12";
  }
  std::string text;
  for (const auto& [name, value] : parts)
    text.append(text.empty() ? "" : ";").append(name).append("=").append(value);
  return text;
}

Result<std::vector<std::int32_t>> RecurrenceRule::candidates(std::int32_t start,
                                                             cron::DayRange window) const {
  const auto first = date_of(window.first);
  icaltimetype time = icaltime_null_date();
  time.year = static_cast<int>(first.year());
  time.month = static_cast<int>(static_cast<unsigned>(first.month()));
  time.day = static_cast<int>(static_cast<unsigned>(first.day()));
  const icalrecurrencetype rule = icalrecurrencetype_from_string(library_rule(start).c_str());
  if (rule.freq == ICAL_NO_RECURRENCE) return invalid("one of its values is invalid");
  icalerror_clear_errno();
  const std::unique_ptr<icalrecur_iterator, void (*)(icalrecur_iterator*)> iterator(
      icalrecur_iterator_new(rule, time), icalrecur_iterator_free);
  std::vector<std::int32_t> days;
  // libical reports a rule that selects no day as malformed.
  if (!iterator && icalerrno == ICAL_MALFORMEDDATA_ERROR) return days;
  if (!iterator) return invalid("this combination of parts is not supported");
  while (!icaltime_is_null_time(time = icalrecur_iterator_next(iterator.get()))) {
    const std::int32_t day = day_number(std::chrono::year(time.year) / time.month / time.day);
    if (day > window.last) break;
    if (is_in_wanted_week(day) && is_in_wanted_month(day)) days.push_back(day);
  }
  std::ranges::sort(days);
  days.erase(std::unique(days.begin(), days.end()), days.end());
  return days;
}

std::int32_t RecurrenceRule::week_start_of(std::int32_t day) const {
  return day - static_cast<std::int32_t>((weekday_of(day) + 7 - first_weekday_) % 7);
}

std::int64_t RecurrenceRule::period_of(std::int32_t day) const {
  const auto date = date_of(day);
  const std::int64_t year = static_cast<int>(date.year());
  if (frequency_ == Frequency::Daily) return day;
  if (frequency_ == Frequency::Weekly) return (week_start_of(day) - week_start_of(0)) / 7;
  return frequency_ == Frequency::Yearly ? year : year * 12 + static_cast<unsigned>(date.month());
}

// A week belongs to the year that has at least four of its days.
bool RecurrenceRule::is_in_wanted_week(std::int32_t day) const {
  if (weeks_.empty()) return true;
  const std::int32_t middle = week_start_of(day) + 3;
  const std::int32_t index = (middle - first_day_of_year(middle)) / 7;
  return selects(weeks_, index, index + 1 + (first_day_of_year(middle, 1) - 1 - middle) / 7);
}

bool RecurrenceRule::is_in_wanted_month(std::int32_t day) const {
  const auto date = date_of(day);
  const auto length = static_cast<unsigned>((date.year() / date.month() / std::chrono::last).day());
  return selects(months_, static_cast<unsigned>(date.month()) - 1, 12) &&
         selects(month_days_, static_cast<unsigned>(date.day()) - 1, length);
}

Result<bool> RecurrenceRule::expand(std::int32_t start, cron::DayRange window,
                                    const std::function<void(std::int32_t)>& visit) const {
  if (start > window.last) return true;
  // BYSETPOS needs whole periods, and COUNT needs every occurrence since the start.
  const std::int32_t from = count_ ? start : std::max(start, window.first);
  const auto days =
      candidates(start, {first_day_of_year(from - 7), first_day_of_year(window.last, 1) + 7});
  if (!days) return fail(days.error());
  std::int64_t left = count_.value_or(INT64_MAX);
  for (auto first = days->begin(), end = first; first != days->end(); first = end) {
    const std::int64_t period = period_of(*first);
    end = std::find_if(first, days->end(),
                       [&](std::int32_t day) { return period_of(day) != period; });
    if ((period - period_of(start)) % interval_ != 0) continue;
    for (auto day = first; day != end && *day <= window.last; ++day) {
      if (*day < start || !selects(positions_, day - first, end - first)) continue;
      if (*day >= window.first) visit(*day);
      if (--left == 0) return false;
    }
  }
  return true;
}

}  // namespace dkron::model
