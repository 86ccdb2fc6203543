// Whether the jobs that a job `needs` have succeeded for one of its scheduled times.
//
// The latest scheduled time of the needed job in the window decides, and the latest run for that
// time gives its result. Reads the disk: worker threads and the Raft thread only.
#pragma once

#include "core/state/start/need_status.h"
#include "core/state/start/waiting_times.h"
#include "lib/base/time_zone.h"

namespace dkron::state {

// One status for each need. `zone` is the server's. An apply rule passes none, and a need that
// depends on a schedule is then not met; the leader judges it a moment later.
Result<NeedStatuses> judge_needs(const store::Reader& reader, const store::JobDefinition& job,
                                 Instant time, const TimeZone* zone);
// The same, but a need that was met stays so when its records have been trimmed.
Result<NeedStatuses> judge_needs(const store::Reader& reader, const store::JobDefinition& job,
                                 const store::WaitingTime& waiting, const TimeZone* zone);

// For views. A time that is not waiting is judged as if its wait began now.
Result<NeedsVerdict> preview_needs(const store::Reader& reader, const store::JobDefinition& job,
                                   Instant time, const TimeZone& zone, Instant now);

}  // namespace dkron::state
