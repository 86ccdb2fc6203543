#include "lib/cron/special_days.h"

namespace dkron::cron {
namespace {

// The closest day from Monday to Friday, without leaving the month.
unsigned nearest_workday(unsigned day, unsigned length, unsigned first_weekday) {
  const unsigned weekday = (first_weekday + day - 1) % 7;
  if (weekday == 6) return day == 1 ? 3 : day - 1;
  if (weekday == 0) return day == length ? day - 2 : day + 1;
  return day;
}

}  // namespace

std::uint64_t SpecialDays::by_day_of_month(unsigned length, unsigned first_weekday) const {
  if ((before_last | workday_near | workday_before_last) == 0) return 0;
  std::uint64_t days = 0;
  for (unsigned day = 1; day <= length; ++day) {
    if ((before_last >> (length - day) & 1U) != 0) days |= std::uint64_t{1} << day;
    if (((workday_near >> day | workday_before_last >> (length - day)) & 1U) != 0)
      days |= std::uint64_t{1} << nearest_workday(day, length, first_weekday);
  }
  return days;
}

std::uint64_t SpecialDays::by_day_of_week(unsigned length, unsigned first_weekday) const {
  if (weekday_occurrences == 0) return 0;
  std::uint64_t days = 0;
  for (unsigned day = 1; day <= length; ++day) {
    const unsigned weekday = (first_weekday + day - 1) % 7;
    std::uint64_t bits = occurrence_bit(weekday, (day + 6) / 7);
    if (day + 7 > length) bits |= occurrence_bit(weekday, kLastOccurrence);
    if ((weekday_occurrences & bits) != 0) days |= std::uint64_t{1} << day;
  }
  return days;
}

}  // namespace dkron::cron
