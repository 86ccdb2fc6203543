#include "lib/cron/run_days.h"

#include <algorithm>
#include <chrono>

#include "lib/base/assert.h"

namespace dkron::cron {
namespace {

// The matching days of one month; bit d is day d.
std::uint64_t days_of_month(const FieldSet& f, std::chrono::year_month month) {
  using std::chrono::sys_days;
  const unsigned length = static_cast<unsigned>((month / std::chrono::last).day());
  const unsigned first = std::chrono::weekday(sys_days(month / 1)).c_encoding();
  std::uint64_t weeks = 0;
  for (int shift = 0; shift < 42; shift += 7) weeks |= f.weekdays << shift;
  const std::uint64_t by_weekday = (weeks >> first) << 1 | f.special.by_day_of_week(length, first);
  const std::uint64_t by_day = f.days | f.special.by_day_of_month(length, first);
  const std::uint64_t all = ((std::uint64_t{1} << length) - 1) << 1;
  const bool either = !f.is_star_day && !f.is_star_weekday;
  return (either ? by_day | by_weekday : by_day & by_weekday) & all;
}

// The first day that the fields select at or after `day`, both counted from 1970; none beyond
// `last_day`.
std::optional<std::int64_t> next_selected(const FieldSet& f, std::int64_t day,
                                          std::int64_t last_day) {
  using std::chrono::sys_days;
  const std::chrono::year_month_day start{sys_days(std::chrono::days(day))};
  std::chrono::year_month month = start.year() / start.month();
  int from = static_cast<int>(static_cast<unsigned>(start.day()));
  for (;;) {
    const std::int64_t first = sys_days(month / 1).time_since_epoch().count();
    if (first + from - 1 > last_day) return std::nullopt;
    if ((f.months >> static_cast<unsigned>(month.month()) & 1U) != 0) {
      if (const auto found = next_bit(days_of_month(f, month), from)) {
        const std::int64_t hit = first + *found - 1;
        return hit > last_day ? std::nullopt : std::optional(hit);
      }
    }
    month += std::chrono::months(1);
    from = 1;
  }
}

bool asks_for_working_days(const FieldSet& fields) {
  constexpr std::uint64_t kMondayToFriday = 0b0111110;
  if (fields.is_star_day)
    return fields.weekdays == kMondayToFriday && fields.special.weekday_occurrences == 0;
  return fields.is_star_weekday && fields.days == 0 && fields.special.before_last == 0;
}

bool is_weekend(std::int64_t day) {
  const std::chrono::weekday weekday{std::chrono::sys_days(std::chrono::days(day))};
  return weekday == std::chrono::Saturday || weekday == std::chrono::Sunday;
}

}  // namespace

std::optional<std::int64_t> RunDays::next(std::int64_t day, std::int64_t last_day) const {
  if (open_ == nullptr) return next_selected(fields_, day, last_day);
  const auto source = find_first_source(day);
  return source ? find_run_day(*source, last_day) : std::nullopt;
}

std::optional<std::int64_t> RunDays::find_first_source(std::int64_t day) const {
  if (on_closed_ == OnClosed::Skip) return day;
  if (on_closed_ == OnClosed::Previous) return find_open(day, 1);
  const std::int64_t earliest = day - kMoveLimitDays;
  return std::max(earliest, find_open(day - 1, -1).value_or(earliest - 1) + 1);
}

// Each step passes at least one range of closed days.
std::optional<std::int64_t> RunDays::find_run_day(std::int64_t source,
                                                  std::int64_t last_day) const {
  const bool moves_back = on_closed_ == OnClosed::Previous;
  const std::int64_t reach = on_closed_ == OnClosed::Skip ? 0 : kMoveLimitDays;
  for (;;) {
    const auto selected = next_selected(fields_, source, last_day + (moves_back ? reach : 0));
    if (!selected) return std::nullopt;
    // A calendar says nothing about the time after its last open day, so nothing moves from there.
    const auto later = find_open(*selected, 1);
    if (!later) return std::nullopt;
    const auto moved = moves_back ? find_open(*selected, -1) : later;
    if (moved && std::max(*moved - *selected, *selected - *moved) <= reach)
      return *moved <= last_day ? moved : std::nullopt;
    source = moves_back ? *later : *later - reach;
    DK_ASSERT(source > *selected);
  }
}

bool RunDays::is_selected(std::int64_t day) const {
  return next_selected(fields_, day, day).has_value();
}

std::optional<std::int64_t> RunDays::find_open(std::int64_t day, int step) const {
  DK_ASSERT(step == 1 || step == -1);
  if (open_ == nullptr) return day;
  const bool avoids_weekends = on_closed_ != OnClosed::Skip && asks_for_working_days(fields_);
  for (;;) {
    const auto from = static_cast<std::int32_t>(day);
    const auto found = step > 0 ? open_->next(from) : open_->previous(from);
    if (!found || !avoids_weekends || !is_weekend(*found)) return found;
    day = *found + step;
  }
}

}  // namespace dkron::cron
