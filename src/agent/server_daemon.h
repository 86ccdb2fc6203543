// ServerDaemon, a server: it keeps the replicated state, schedules when it leads, serves clients,
// and runs jobs as agents do.
//
// Its class only constructs the parts, connects them and tears them down, so it is private to
// server_daemon.cpp.
#pragma once

#include <memory>
#include <variant>

#include "agent/addresses.h"
#include "agent/daemon.h"

namespace dkron::agent {

// As Daemon::start().
// A server that is fenced is not started; its fence is returned instead.
using StartedServer = std::variant<std::unique_ptr<Daemon>, recover::Fence>;
Result<StartedServer> start_server(net::Loop& loop, DaemonOptions options, Addresses addresses);

}  // namespace dkron::agent
