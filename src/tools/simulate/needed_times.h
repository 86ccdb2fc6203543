// What a simulated cluster keeps so that `needs` and `delete_after` can be judged, although it has
// no ledger and no past. One thread.
#pragma once

#include "lib/base/time_zone.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::simulate {

// Stays in the store in place of a ledger row that has been reported. No later row extends it.
store::LedgerRow time_marker(const store::Time& first, const store::Time& last);
inline bool is_time_marker(const store::LedgerRow& row) {
  return row.count() == 0;
}

// Records a success for the last time of each needed job before the range, which starts at `from`.
Result<void> assume_earlier_successes(const store::JobDefinition& job, Instant from,
                                      const TimeZone& zone, store::Batch& batch);

}  // namespace dkron::simulate
