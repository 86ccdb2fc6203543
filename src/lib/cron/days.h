// Days: a set of dates, as calendars name them.
//
// A value, kept as ranges in order with a gap between them. A day is counted from 1970-01-01, in
// whatever zone the reader has in mind.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace dkron::cron {

struct DayRange {
  std::int32_t first = 0;
  std::int32_t last = 0;  // Included.
  friend bool operator==(const DayRange&, const DayRange&) = default;
};

class Days {
 public:
  Days() = default;  // None.
  // In any order, also overlapping.
  explicit Days(std::vector<DayRange> ranges);
  static Days all();

  const std::vector<DayRange>& ranges() const { return ranges_; }
  Days with(const Days& others) const;
  Days without(const Days& others) const;
  // The first of them at or behind `day`.
  std::optional<std::int32_t> next(std::int32_t day) const;
  // The last of them on or before `day`.
  std::optional<std::int32_t> previous(std::int32_t day) const;

 private:
  std::vector<DayRange> ranges_;
};

// What happens to a scheduled time on a day that is not open.
enum class OnClosed : std::uint8_t { Skip, Next, Previous };
// A time that would have to move further is skipped.
inline constexpr std::int32_t kMoveLimitDays = 90;

}  // namespace dkron::cron
