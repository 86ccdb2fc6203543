#include "agent/backup/directory_id.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include "lib/base/log.h"

namespace dkron::agent {
namespace {

constexpr const char* kDirectoryIdFile = "directory-id";
constexpr std::size_t kDirectoryIdLimitBytes = 64;

// Not the device, whose number can change with a reboot.
std::string identify_directory(const Path& directory) {
  struct statx status{};
  if (::statx(AT_FDCWD, directory.c_str(), 0, STATX_INO | STATX_BTIME, &status) != 0) return "\n";
  return fmt::format("{} {}\n", status.stx_ino, status.stx_btime.tv_sec);
}

}  // namespace

bool is_copied_directory(const Path& data_directory) {
  const auto stored = read_file(data_directory / kDirectoryIdFile, kDirectoryIdLimitBytes);
  return stored && *stored != identify_directory(data_directory);
}

void claim_directory(const Path& data_directory) {
  const auto written =
      write_file_durably(data_directory / kDirectoryIdFile, identify_directory(data_directory));
  if (!written)
    log::warning("backup: Cannot record the ID of the data directory",
                 {{"error", written.error()}});
}

}  // namespace dkron::agent
