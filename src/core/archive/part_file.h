// The name of a backup file until it is complete.
#pragma once

#include <string>

#include "lib/base/file.h"
#include "lib/base/random.h"

namespace dkron::archive {

inline constexpr const char* kPartPrefix = "being-written-";

// Unique, because servers may share the directory.
inline Path new_part_path(const Path& directory) {
  return directory / (kPartPrefix + std::to_string(system_random().next()));
}

}  // namespace dkron::archive
