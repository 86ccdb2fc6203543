// run_agent: the life of `dkron agent`, from reading its settings to its exit status.
//
// Owns the main loop and its signals: SIGTERM and SIGINT drain and exit with 0, a second one exits
// at once with 1, SIGHUP reads the settings again (spec cli 9). Blocks until the node has ended.
#pragma once

#include <string>
#include <vector>

#include "domain/config/config.h"
#include "lib/base/error.h"

namespace dkron::agent {

// An Error means that the node did not come up: exit status 1, and a text for the user, which is
// empty when the log has told it. Otherwise the exit status: 0, leave-exit-status after a leave,
// or 1 after a failure that the log explains.
Result<int> run_agent(const config::Sources& sources, std::vector<std::string> command_line);

// The exit status for invalid flags and settings: 1, or 78 (EX_CONFIG) in a unit of Type=notify,
// which then need not restart the node. In such a unit, run_agent() logs its errors itself.
int invalid_settings_status();

// What a start with these settings would use, and what it would warn of, a line each. Starts
// nothing. Error: the node would not start.
Result<std::vector<std::string>> check_settings(const config::Sources& sources);

}  // namespace dkron::agent
