// Where unit tests find their data and the manual.
#pragma once

#include <filesystem>

namespace dkron {

// Defined by the build, in an object of its own.
extern const char* const kSourceDirectory;

inline std::filesystem::path source_path(const std::filesystem::path& relative) {
  return kSourceDirectory / relative;
}

}  // namespace dkron
