// KnownRun: a run as its node remembers it, for a leader whose state may not know of it.
#pragma once

#include <cstdint>
#include <optional>

#include "domain/model/execution.h"
#include "domain/model/run_origin.h"
#include "lib/base/time.h"

namespace dkron::model {

struct KnownRun {
  RunKey key;
  std::uint64_t job = 0;   // Checksum of the job's name.
  Instant scheduled_at{};  // Zero: none.
  RunOrigin origin{};
  Instant started_at{};   // Zero unless it has finished.
  Instant finished_at{};  // Zero if the node reports no result.
  std::optional<std::int32_t> exit_code{};
  bool success = false;
  bool lost = false;
  bool has_values = false;
  std::uint32_t http_status = 0;
};

}  // namespace dkron::model
