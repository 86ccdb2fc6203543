// FinishBy: the parsed `finish_by` of a job, which gives each scheduled time its deadline.
//
// A plain value, thread-safe.
#pragma once

#include <string_view>

#include "lib/base/error.h"
#include "lib/base/time.h"
#include "lib/base/time_zone.h"

namespace dkron::model {

class FinishBy {
 public:
  static constexpr Duration kLimit = hours(24 * 31);

  // "06:00", "06:00:30", or a duration such as "90m".
  static Result<FinishBy> parse(std::string_view text);

  // A time of day is the first one after the scheduled time without its `jitter`, so that jitter
  // never moves a deadline by a day. One that the clocks skip falls on the moment of the change.
  Instant deadline_of(Instant scheduled_at, const TimeZone& zone, Duration jitter = {}) const;
  // No deadline is further than this from its scheduled time.
  Duration longest_span() const { return is_time_of_day_ ? hours(27) : length_; }

 private:
  FinishBy(bool is_time_of_day, Duration length)
      : is_time_of_day_(is_time_of_day), length_(length) {}

  bool is_time_of_day_;
  Duration length_;  // Since midnight, or since the scheduled time.
};

}  // namespace dkron::model
