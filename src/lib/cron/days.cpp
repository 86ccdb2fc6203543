#include "lib/cron/days.h"

#include <algorithm>

namespace dkron::cron {
namespace {

// Far beyond all years of a schedule, and far from the ends of the type.
constexpr std::int32_t kFirstDay = -10'000'000;
constexpr std::int32_t kLastDay = 10'000'000;

}  // namespace

Days::Days(std::vector<DayRange> ranges) {
  std::sort(ranges.begin(), ranges.end(),
            [](const DayRange& a, const DayRange& b) { return a.first < b.first; });
  for (DayRange range : ranges) {
    range = {std::max(range.first, kFirstDay), std::min(range.last, kLastDay)};
    if (range.first > range.last) continue;
    if (!ranges_.empty() && range.first <= ranges_.back().last + 1) {
      ranges_.back().last = std::max(ranges_.back().last, range.last);
    } else {
      ranges_.push_back(range);
    }
  }
}

Days Days::all() {
  return Days({{kFirstDay, kLastDay}});
}

Days Days::with(const Days& others) const {
  std::vector<DayRange> ranges = ranges_;
  ranges.insert(ranges.end(), others.ranges_.begin(), others.ranges_.end());
  return Days(std::move(ranges));
}

Days Days::without(const Days& others) const {
  std::vector<DayRange> rest;
  auto other = others.ranges_.begin();
  for (DayRange range : ranges_) {
    while (other != others.ranges_.end() && other->last < range.first) ++other;
    for (auto hole = other; hole != others.ranges_.end() && hole->first <= range.last; ++hole) {
      if (range.first < hole->first) rest.push_back({range.first, hole->first - 1});
      range.first = hole->last + 1;
    }
    if (range.first <= range.last) rest.push_back(range);
  }
  return Days(std::move(rest));
}

std::optional<std::int32_t> Days::next(std::int32_t day) const {
  const auto range =
      std::lower_bound(ranges_.begin(), ranges_.end(), day,
                       [](const DayRange& r, std::int32_t wanted) { return r.last < wanted; });
  if (range == ranges_.end()) return std::nullopt;
  return std::max(day, range->first);
}

std::optional<std::int32_t> Days::previous(std::int32_t day) const {
  const auto after = std::ranges::upper_bound(ranges_, day, {}, &DayRange::first);
  if (after == ranges_.begin()) return std::nullopt;
  return std::min(day, (after - 1)->last);
}

}  // namespace dkron::cron
