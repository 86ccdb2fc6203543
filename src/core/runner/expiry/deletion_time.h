// When a job is deleted automatically: after its delete_after, or as a spent ephemeral job.
// Reads the disk: worker threads only.
#pragma once

#include <cstdint>

#include "lib/base/time.h"
#include "lib/base/time_zone.h"
#include "storage/store/store.h"

namespace dkron::runner {

// A time up to `now` means that the job is to be deleted. A later one says when to ask again, and
// zero says that only a change of the job can make a difference. `reader` must be a snapshot.
// The leader has been working without a break since `leading_since`.
Result<Instant> find_deletion_time(const store::Reader& reader, std::uint64_t uid,
                                   const TimeZone& server_zone, Instant leading_since, Instant now);

}  // namespace dkron::runner
