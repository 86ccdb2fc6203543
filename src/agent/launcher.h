// In the portable bundle, users start PREFIX/bin/dkron (packaging/launcher.c), which executes the
// program PREFIX/lib/dkron/dkron with the bundled loader. The program cannot start without it.
#pragma once

#include <filesystem>
#include <optional>

#include "lib/base/file.h"

namespace dkron::agent {

// The launcher's path, or nullopt if this program is not part of a bundle.
inline std::optional<Path> find_launcher() {
  std::error_code error;
  const Path directory = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  if (error || !std::filesystem::exists(directory / "dkron-loader", error)) return std::nullopt;
  return directory.parent_path().parent_path() / "bin" / "dkron";
}

// The file that users start: the launcher, or else this program. Empty if that is unknown.
inline Path find_installed_program() {
  std::error_code error;
  return find_launcher().value_or(std::filesystem::read_symlink("/proc/self/exe", error));
}

}  // namespace dkron::agent
