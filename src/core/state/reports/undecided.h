// Undecided times: scheduled times that may have run, and that nobody has run again, reported or
// dismissed. Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <vector>

#include "domain/model/jobs/job.h"
#include "lib/base/time_zone.h"
#include "storage/store/store.h"

namespace dkron::state {

// The undecided times of one ledger row.
struct UndecidedRange {
  Instant first{};
  Instant last{};
  std::uint64_t count = 0;
};

// Oldest first. A row whose times the job's schedule cannot list, because it has changed or because
// they are too many, counts only if it is entirely between `from` and `to`.
Result<std::vector<UndecidedRange>> list_undecided(const store::Reader& reader,
                                                   const model::Job& job, Instant from, Instant to,
                                                   const TimeZone& server_zone);

}  // namespace dkron::state
