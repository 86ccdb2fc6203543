// Which scheduled times a backfill request covers. Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "backfill.pb.h"
#include "core/state/runs/run_history.h"
#include "domain/model/jobs/job.h"
#include "lib/base/time_zone.h"
#include "storage/store/store.h"

namespace dkron::state {

struct BackfillPlan {
  std::vector<Instant> times;  // Oldest first. May be empty.
  std::vector<std::string> warnings;
  std::set<Instant> uncertain_times{};  // With `missed_only`: those of `times` that may have run.
  // With `missed_only`: how many of the others precede a recovery or a restore, and are not covered
  // by the reports of the old servers. They are recorded as missed, but may have run there.
  std::size_t unconfirmed = 0;
};

// InvalidArgument for a request that is malformed or above the limits.
Result<BackfillPlan> plan_backfill(const store::Reader& reader, const model::Job& job,
                                   const store::BackfillRequest& request,
                                   const TimeZone& server_zone, Instant now);

// For a request that does not say whether to include dependent jobs.
Result<void> check_backfill_has_no_steps(const model::Job& job);

// What runs, replays, backfills and run reports have done for each time that they know.
Result<std::map<Instant, Work>> read_work(const store::Reader& reader, std::uint64_t uid);

// The job's first scheduled time from `from` on, or zero.
// An @every schedule has the phase of the job's regular runs. Without any, it starts at `from`.
Instant first_time_from(Instant from, const model::Job& job, const cron::Schedule& schedule);

}  // namespace dkron::state
