// RunDays: the days on which a cron expression runs, given the open days of its calendars.
//
// A day that the expression selects is a run day if it is open. Otherwise OnClosed drops it, or
// moves it to the nearest open day in one direction, where it merges with any other. An expression
// that asks for working days, by `W` or by Monday to Friday, is never moved to a weekend.
//
// Days count from 1970-01-01. It refers to its arguments, and is immutable.
#pragma once

#include <cstdint>
#include <optional>

#include "lib/cron/days.h"
#include "lib/cron/fields.h"

namespace dkron::cron {

class RunDays {
 public:
  // Without `open`, every day is open.
  RunDays(const FieldSet& fields, const Days* open, OnClosed on_closed)
      : fields_(fields), open_(open), on_closed_(open == nullptr ? OnClosed::Skip : on_closed) {}

  // The first run day from `day` to `last_day`.
  std::optional<std::int64_t> next(std::int64_t day, std::int64_t last_day) const;

  // No selected day before the result runs on or after `day`, and no later one runs before it.
  std::optional<std::int64_t> find_first_source(std::int64_t day) const;
  // The first run day, up to `last_day`, of the selected days from `source` on.
  std::optional<std::int64_t> find_run_day(std::int64_t source, std::int64_t last_day) const;
  bool is_selected(std::int64_t day) const;

 private:
  // The first open day from `day` on, in the direction of `step`, which is 1 or -1.
  std::optional<std::int64_t> find_open(std::int64_t day, int step) const;

  const FieldSet& fields_;
  const Days* open_;
  OnClosed on_closed_;
};

}  // namespace dkron::cron
