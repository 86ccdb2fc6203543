// What health checks and metrics need to know about the queue of notifications. A plain value.
#pragma once

#include <cstddef>

#include "coordination/cluster/health/finding.h"
#include "lib/base/time.h"
#include "storage/store/store.h"

namespace dkron::cluster {

inline constexpr Duration kOverflowWarningTime = hours(1);

struct OutboxStatus {
  std::size_t pending = 0;  // Deliveries.
  std::size_t failed = 0;
  bool is_cut_off = false;  // A destination for the operators cannot take their alerts.
  Findings findings{};
};

// It blocks.
Result<OutboxStatus> read_outbox_status(const store::Reader& reader, Instant now);

}  // namespace dkron::cluster
