// ServerDaemon, a server: it keeps the replicated state, schedules when it leads, serves clients,
// and runs jobs as agents do.
//
// Its class only constructs the parts, connects them and tears them down, so it is private to
// server_daemon.cpp.
#pragma once

#include <memory>

#include "agent/addresses.h"
#include "agent/daemon.h"

namespace dkron::agent {

// As Daemon::start().
Result<std::unique_ptr<Daemon>> start_server(net::Loop& loop, DaemonOptions options,
                                             Addresses addresses);

}  // namespace dkron::agent
