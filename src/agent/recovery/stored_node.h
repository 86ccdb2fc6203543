// Reconciles a server's settings with the node that its data directory belongs to.
//
// Changes no file and takes no lock. Blocks on the disk.
#pragma once

#include <string>
#include <vector>

#include "domain/config/config.h"
#include "lib/base/error.h"

namespace dkron::agent {

// Loads the settings. A server keeps its name and its data when the host name changes, and when
// this release reads node-name or data-dir differently than the one that stored the data.
Result<config::Loaded> load_node_settings(const config::Sources& sources);

// Fails if a server would refuse to start because of whose data it finds, or its peers.json.
Result<void> check_stored_node(const config::Config& config, std::vector<std::string>* warnings);

}  // namespace dkron::agent
