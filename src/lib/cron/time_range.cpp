#include "lib/cron/time_range.h"

#include <algorithm>

namespace dkron::cron {

Instant newest_due(const Schedule& schedule, Instant first, Instant now) {
  if (schedule.kind() == Schedule::Kind::Every) {
    return first + schedule.interval() * ((now - first) / schedule.interval());
  }
  if (schedule.kind() != Schedule::Kind::Fields) return first;
  // Looks back in growing spans, so that a long backlog is not walked instant by instant.
  Instant t = first;
  for (Duration span = seconds(2); span < now - first; span *= 4) {
    const Instant found = schedule.next_after(now - span);
    if (!found.is_zero() && found <= now) {
      t = std::max(t, found);
      break;
    }
  }
  for (Instant next = schedule.next_after(t); !next.is_zero() && next <= now;
       next = schedule.next_after(t)) {
    t = next;
  }
  return t;
}

TimeCount count_range(const Schedule& schedule, Instant first, Instant last) {
  if (schedule.kind() == Schedule::Kind::Every) {
    const std::int64_t count = (last - first) / schedule.interval() + 1;
    return {static_cast<std::uint32_t>(std::min<std::int64_t>(count, kCountLimit)),
            count > kCountLimit};
  }
  std::uint32_t count = 1;
  for (Instant t = first; t < last && count < kCountLimit; ++count) t = schedule.next_after(t);
  return {count, count == kCountLimit};
}

}  // namespace dkron::cron
