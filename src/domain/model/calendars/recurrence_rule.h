// RecurrenceRule: the RRULE of a calendar event, evaluated in whole days.
//
// libical finds the days of a month or year. Intervals, week numbers, BYSETPOS and COUNT are
// applied here, because libical 3.0 gets some of their combinations wrong. An immutable value.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "lib/cron/days.h"

namespace dkron::model {

class RecurrenceRule {
 public:
  static Result<RecurrenceRule> parse(std::string_view text);

  const std::string& until() const { return until_; }  // As written; the caller applies it.
  // Not empty when calendar programs disagree about the rule.
  std::string warning() const;

  // Visits the days in `window` on which an event that starts on `start` occurs, in order. Returns
  // whether COUNT allows more after the window.
  Result<bool> expand(std::int32_t start, cron::DayRange window,
                      const std::function<void(std::int32_t)>& visit) const;

 private:
  enum class Frequency { Daily, Weekly, Monthly, Yearly };

  Result<void> take(const std::string& name, std::string value);
  bool has(const char* part) const { return parts_.contains(part); }
  std::string library_rule(std::int32_t start) const;
  Result<std::vector<std::int32_t>> candidates(std::int32_t start, cron::DayRange window) const;
  std::int32_t week_start_of(std::int32_t day) const;
  std::int64_t period_of(std::int32_t day) const;
  bool is_in_wanted_week(std::int32_t day) const;
  bool is_in_wanted_month(std::int32_t day) const;

  Frequency frequency_ = Frequency::Yearly;
  std::map<std::string, std::string> parts_;  // Those that libical evaluates.
  std::int64_t interval_ = 1;
  std::optional<std::int64_t> count_;
  std::string until_;
  unsigned first_weekday_ = 1;  // 0 is Sunday.
  std::vector<std::int64_t> positions_;
  std::vector<std::int64_t> weeks_;
  std::vector<std::int64_t> months_;
  std::vector<std::int64_t> month_days_;
};

}  // namespace dkron::model
