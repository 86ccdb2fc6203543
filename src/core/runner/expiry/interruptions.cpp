#include "core/runner/expiry/interruptions.h"

#include <algorithm>

#include "core/state/machine.h"
#include "core/state/pools/pools.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::runner {

Result<DeletionPeriod> restart_after_interruptions(const store::Reader& reader,
                                                   DeletionPeriod period, const std::string& pool,
                                                   Instant leading_since, Instant now) {
  DK_ASSERT(period.length > Duration(0));
  // A time far ahead of the clock is from a clock that was wrong.
  const auto restart_at = [&period, now](const store::Time& stored) {
    const Instant time = model::get_time(stored);
    if (time <= now + state::kClockBack) period.start = std::max(period.start, time);
  };
  DK_ASSIGN(const auto restore, state::read_restore(reader));
  restart_at(restore.decided_until());
  DK_ASSIGN(const auto recoveries, state::read_recoveries(reader));
  for (const store::Recovery& recovery : recoveries.list()) restart_at(recovery.at());
  DK_ASSIGN(const auto limits, state::find_pool(reader, pool));
  if (limits) restart_at(limits->resumed_at());
  if (limits && limits->has_pause()) period.start = std::max(period.start, now);

  // A pause or an outage in the middle of the period leaves time before and after it. If these
  // counted too, a weekly maintenance would keep a job with a period of a month forever.
  DK_ASSIGN(const auto scheduler, state::read_scheduler(reader));
  for (const store::SchedulerPause& pause : scheduler.past()) {
    const auto is_paused_at = [&pause](Instant time) {
      return model::get_time(pause.since()) <= time && time <= model::get_time(pause.until());
    };
    if (is_paused_at(period.start) || is_paused_at(period.end())) restart_at(pause.until());
  }
  if (period.end() <= leading_since) period.start = leading_since;
  return period;
}

}  // namespace dkron::runner
