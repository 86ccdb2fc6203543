// The notification and backup settings of a server, in a form that other servers may see.
//
// Only the leader's settings take effect, so a standby with others behaves differently after a
// failover. A digest has 16 bits, which is too few to identify a value. Credentials do not enter it
// at all, except for whether they are set. Pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "coordination/cluster/health/finding.h"
#include "domain/config/config.h"

namespace dkron::cluster {

using SettingDigests = std::map<std::string, std::uint32_t>;  // By the setting's name.

SettingDigests digest_settings(const config::Config& config);

// Settings that only one of the two releases reports are not compared.
Findings compare_settings(const SettingDigests& leader, const std::string& standby_name,
                          const SettingDigests& standby);

}  // namespace dkron::cluster
