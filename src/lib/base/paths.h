// Relations between paths. They resolve symbolic links, so they can block. Thread-safe.
#pragma once

#include <filesystem>
#include <system_error>

#include "lib/base/file.h"

namespace dkron {

inline bool path_exists(const Path& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

// An empty path stays empty.
inline Path absolute_path(const Path& path) {
  std::error_code error;
  const Path absolute = std::filesystem::absolute(path, error);
  return error ? path : absolute;
}

inline bool is_inside_directory(const Path& file, const Path& directory) {
  std::error_code error;
  const Path relative = std::filesystem::relative(file, directory, error);
  return !directory.empty() && !error && !relative.empty() && *relative.begin() != "..";
}

// Neither has to exist.
inline bool is_same_path(const Path& one, const Path& other) {
  return is_inside_directory(one, other) && is_inside_directory(other, one);
}

}  // namespace dkron
