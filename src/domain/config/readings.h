// A configuration file as release 0.1.0 read it (see ConfigFile::previous_reading). That reading
// only serves to find a data directory which that release has stored.
//
// Blocking, thread-safe.
#pragma once

#include <optional>

#include "domain/config/config.h"

namespace dkron::config {

// Nullopt if the file has no other reading, or if that one is invalid.
std::optional<Loaded> load_previous_reading(const Sources& sources);

}  // namespace dkron::config
