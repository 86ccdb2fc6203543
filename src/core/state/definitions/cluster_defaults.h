// What the defaults of a job depend on in the replicated state. Thread-safe.
#pragma once

#include "domain/model/jobs/job_defaults.h"
#include "lib/base/time_zone.h"
#include "storage/store/store.h"

namespace dkron::state {

// A cluster that has no time zone yet gets `server_zone`.
Result<model::ClusterDefaults> read_cluster_defaults(const store::Reader& reader,
                                                     const TimeZone& server_zone);

}  // namespace dkron::state
