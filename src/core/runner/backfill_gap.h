// Whether a backfill run may start without getting in the way of a regular run.
//
// Runs of a job with the concurrency `allow` never exclude each other. For the other policies a
// backfill run starts only if it is expected to end before the next scheduled time of every job
// that it would block. Reads the disk: worker threads only.
#pragma once

#include <string>

#include "domain/model/jobs/job.h"
#include "lib/base/time_zone.h"
#include "storage/store/store.h"

namespace dkron::runner {

struct BackfillObstacle {
  std::string awaited{};  // As it is shown to users. Empty: a run may start.
  bool is_gap = false;    // A regular run is due too soon.
};

Result<BackfillObstacle> find_backfill_obstacle(const store::Reader& reader, const model::Job& job,
                                                const TimeZone& server_zone, Instant now);

}  // namespace dkron::runner
