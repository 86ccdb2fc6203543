// Finds the file of a time zone in the host's time zone database.
//
// Blocking, thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "lib/base/file.h"

namespace dkron {

// Ignores the case of `name`. A legacy name that the host lacks, such as US/Eastern, resolves to
// the zone that it stands for.
std::optional<Path> find_zone_file(const Path& directory, std::string_view name);

// The name of the zone in `file`, which may be a link or a copy. Empty if the database lacks it.
std::string name_zone_file(const Path& directory, const Path& file);

}  // namespace dkron
