// The latest scheduled time of a job in a window.
//
// The ledger usually has it. The schedule is needed for a time that is not decided yet, inside a
// range, or without a row. Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <optional>

#include "core/state/definitions/job_rows.h"
#include "lib/base/time.h"
#include "lib/base/time_zone.h"

namespace dkron::state {

struct LatestTime {
  Instant time{};           // Zero: there is none in the window.
  Instant end{};            // It is the latest time at least up to here.
  bool is_pending = false;  // The scheduler has yet to launch it or to give it up.
  store::LedgerRow::Reason reason = store::LedgerRow::NONE;  // Why it has not been launched.
};

// Both ends of the window are included. An apply rule passes no `zone`, because it must not
// evaluate a schedule. Nullopt if the answer depends on one that cannot be evaluated.
Result<std::optional<LatestTime>> find_latest_time(const store::Reader& reader, const FoundJob& job,
                                                   Instant from, Instant to, const TimeZone* zone);

}  // namespace dkron::state
