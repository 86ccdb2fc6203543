// KnownRun: a run as its node remembers it, for a leader whose state may not know of it.
#pragma once

#include <cstdint>

#include "domain/model/execution.h"
#include "domain/model/run_origin.h"
#include "lib/base/time.h"

namespace dkron::model {

struct KnownRun {
  RunKey key;
  std::uint64_t job = 0;   // Checksum of the job's name.
  Instant scheduled_at{};  // Zero: none.
  RunOrigin origin{};
  Instant started_at{};  // Zero unless it has finished.
};

}  // namespace dkron::model
