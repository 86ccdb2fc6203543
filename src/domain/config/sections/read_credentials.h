// Reads the settings of TLS and of managed credentials.
#pragma once

#include "domain/config/config.h"
#include "domain/config/merge.h"

namespace dkron::config {

bool has_managed_credentials(const Settings& settings);

// It needs the data directory and the security settings in `config`.
Result<void> read_credentials(const Settings& settings, Config* config);

}  // namespace dkron::config
