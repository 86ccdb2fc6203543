// The times at which an operator could not run a job again: outages, pauses, restores and
// recoveries. They delay the delete_after of a job whose work is not done.
//
// Reads the disk: worker threads only.
#pragma once

#include <string>

#include "lib/base/error.h"
#include "lib/base/time.h"
#include "storage/store/store.h"

namespace dkron::runner {

struct DeletionPeriod {
  Instant start;
  Duration length{0};

  Instant end() const { return start + length; }
};

// Moves the period past the interruptions. `pool` is the job's, and may be empty. The leader has
// been working without a break since `leading_since`.
Result<DeletionPeriod> restart_after_interruptions(const store::Reader& reader,
                                                   DeletionPeriod period, const std::string& pool,
                                                   Instant leading_since, Instant now);

}  // namespace dkron::runner
