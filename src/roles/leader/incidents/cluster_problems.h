// The cluster's own problems: the findings that have lasted (cluster::FindingAnnouncer), and the
// pause after a recovery. It reads the disk: worker threads only.
#pragma once

#include "coordination/cluster/health/finding.h"
#include "roles/leader/incidents/problem.h"

namespace dkron::leader {

// An outage itself is not among them, because a leader that reads this has none. Those of `present`
// that have not lasted yet are unconfirmed.
Result<Problems> read_cluster_problems(const store::Reader& reader,
                                       const cluster::Findings& present, Instant now);

}  // namespace dkron::leader
