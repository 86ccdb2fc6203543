// Measures for how long a cluster starts no run after its leader is killed.
#pragma once

#include "cluster.h"

namespace dkron::bench {

// Creates the job `tick`. It is due every second and has the missed-run policy `all`, so a new
// leader starts a run as soon as it can.
void create_tick_job(Cluster& cluster);

// Sends SIGKILL to the leader at `phase` (0 to 1) of a second, and restarts it afterwards. Returns
// the seconds from the kill until the next run of `tick` started.
double measure_failover(Cluster& cluster, double phase);

}  // namespace dkron::bench
