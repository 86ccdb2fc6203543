// The setting `witness`, and what it rules out. A pure function.
#pragma once

#include <string>
#include <vector>

#include "domain/config/config.h"

namespace dkron::config {

// Call it once all other settings are read. It refuses those that contradict the role, and turns
// off jobs and backups.
Result<void> restrict_witness(Config* config, std::vector<std::string>* warnings);

}  // namespace dkron::config
