// Event: something that happened to one job during a simulation. A plain value.
#pragma once

#include <cstdint>
#include <vector>

#include "tools/simulate/report.h"

namespace dkron::simulate {

struct Event {
  enum class Kind : std::uint8_t {
    Decided,  // Scheduled times have their final outcome, which is in `row`.
    Started,
    Finished,
    Cancelled,
    Waited,  // For a slot, as long as `wait`.
    Dropped,
    Owed,    // As many further times as `row` counts.
    Stopped  // The job was deleted or disabled.
  };
  Kind kind = Kind::Decided;
  JobNumber job = 0;
  Instant at;
  LedgerRow row{};
  Duration wait{0};
};

using Events = std::vector<Event>;  // In order of time.

}  // namespace dkron::simulate
