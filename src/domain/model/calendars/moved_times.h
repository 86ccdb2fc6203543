// Where a job continues after a change that moves its times: an edit, or a change of a calendar.
// No time is lost, and none that has an outcome comes due again. Pure functions, thread-safe.
#pragma once

#include <optional>

#include "domain/model/jobs/job.h"

namespace dkron::model {

struct Continuation {
  Instant next;  // Zero: none. It may be due by now.
  // Set if times have moved to other days. It replaces the job's `decided_until`.
  std::optional<Instant> decided_until{};
};

// `job` is an edit of `before`. If only the jitter differs, the next time moves by the difference.
Continuation continue_after_edit(const Job& before, const cron::Schedule& before_schedule,
                                 const Job& job, const cron::Schedule& schedule, Instant now);

// `job` has the same expression as `before`, but other open days or another `on_closed`.
Continuation continue_on_other_days(const Job& before, const cron::Schedule& before_schedule,
                                    const Job& job, const cron::Schedule& schedule, Instant now);

}  // namespace dkron::model
