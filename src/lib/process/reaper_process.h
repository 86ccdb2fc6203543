// The reaper's own side: what runs in the process that Reaper::start() forks.
#pragma once

#include "lib/base/file.h"

namespace dkron::process {

// Serves the connections that come over `control` until all of them are closed and the last child
// has been collected.
void run_reaper(UniqueFd control);

// One message of `control`: a new connection and what its owner guards (-1: nothing). False when
// the other end is gone.
bool send_connection(int control, int connection, int guard);

}  // namespace dkron::process
