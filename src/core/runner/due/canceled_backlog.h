// Canceling the overdue times that a job runs one after another (catch_up.h), or that wait for
// a node by `on_no_node`.
//
// To a user they are queued runs, but they have no rows, and only the schedule can list them.
// Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <optional>

#include "lib/base/time.h"
#include "lib/base/time_zone.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::runner {

// The command that records them as canceled. Nullopt if there are none, and during a pause, whose
// times the resume decides.
Result<std::optional<store::MissCommand>> plan_backlog_cancellation(const store::Reader& reader,
                                                                    std::uint64_t uid,
                                                                    const TimeZone& server_zone,
                                                                    Instant now);

}  // namespace dkron::runner
