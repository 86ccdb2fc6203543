// Reads and checks the settings of login_settings.h. Pure function.
#pragma once

#include "domain/config/login_settings.h"
#include "domain/config/merge.h"

namespace dkron::config {

Result<Login> read_login(const Settings& settings, bool is_acl_enabled);

}  // namespace dkron::config
