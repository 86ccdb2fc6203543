// The two readings of a configuration file: the current one, and that of release 0.1.0 (see
// ConfigFile::previous_reading). A file that a node started with must still start it.
//
// Blocking, thread-safe.
#pragma once

#include <functional>
#include <optional>

#include "domain/config/config.h"

namespace dkron::config {

// load() with a further check. A setting that fails only in the current reading is ignored, with a
// warning.
using ConfigCheck = std::function<Result<void>(const Config&)>;
Result<Loaded> load(const Sources& sources, const ConfigCheck& check);

// Nullopt if the file has no other reading, or if that one is invalid.
std::optional<Loaded> load_previous_reading(const Sources& sources);

}  // namespace dkron::config
