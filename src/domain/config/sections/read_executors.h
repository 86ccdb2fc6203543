// Reads the setting executors-allow. Pure function.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "domain/config/merge.h"

namespace dkron::config {

// Nullopt if it is not set, and empty for "none". Sorted, without repeats.
Result<std::optional<std::vector<std::string>>> read_allowed_executors(const Sources& sources,
                                                                       const FileValues& file);

}  // namespace dkron::config
