// The checks of --check-config that repeat steps of a start, with the same code where that has no
// side effects. They listen on no port, write no file and send nothing. Blocking.
#pragma once

#include <string>
#include <vector>

#include "agent/addresses.h"
#include "domain/config/config.h"
#include "lib/base/error.h"

namespace dkron::agent {

// Whether the files and directories that the settings name pass their checks.
bool has_usable_files(const config::Config& config);

// Fails where a start would.
Result<void> check_start(const config::Config& config, const Addresses& addresses,
                         std::vector<std::string>* warnings);

}  // namespace dkron::agent
