// Reads and checks the settings of security_settings.h. Pure function.
#pragma once

#include "domain/config/merge.h"
#include "domain/config/security_settings.h"

namespace dkron::config {

Result<Security> read_security(const Sources& sources, const FileValues& file,
                               const Settings& settings);

}  // namespace dkron::config
