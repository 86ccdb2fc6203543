// Days that are relative to a month: the syntax L, W and # of the two day fields.
//
// Immutable values and pure functions.
#pragma once

#include <cstdint>

namespace dkron::cron {

struct SpecialDays {
  static constexpr unsigned kLastOccurrence = 6;

  std::uint32_t before_last = 0;          // Bit n: L-n.
  std::uint32_t workday_near = 0;         // Bit d: dW.
  std::uint32_t workday_before_last = 0;  // Bit n: L-nW.
  std::uint64_t weekday_occurrences = 0;  // See occurrence_bit().

  // The `occurrence`th (1 to 5, or kLastOccurrence) `weekday` (0 is Sunday) of a month.
  static constexpr std::uint64_t occurrence_bit(std::uint64_t weekday, std::uint64_t occurrence) {
    return std::uint64_t{1} << (7 * (occurrence - 1) + weekday);
  }

  // For a month of `length` days that starts on `first_weekday`. Bit d of the result is day d.
  std::uint64_t by_day_of_month(unsigned length, unsigned first_weekday) const;
  std::uint64_t by_day_of_week(unsigned length, unsigned first_weekday) const;
};

}  // namespace dkron::cron
