#include "agent/directories/rescue_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>

#include "lib/base/assert.h"
#include "lib/base/checksum.h"
#include "lib/base/paths.h"
#include "lib/base/scratch.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"

namespace dkron::agent {

std::vector<Path> rescue_paths(const config::Config& config) {
  if (!config.rescue_dir.empty()) return {config.rescue_dir};
  const std::string name = fmt::format("dkron-rescue-{}", ::geteuid());
  std::vector<Path> paths{"/var/tmp/" + name, "/tmp/" + name};
  // The unit has systemd create it. With PrivateTmp, the others are deleted when the service stops.
  const Path state_directory = "/var/lib/dkron-rescue";
  struct stat status{};
  if (::stat(state_directory.c_str(), &status) == 0 && status.st_uid == ::geteuid())
    paths.insert(paths.begin(), state_directory / "server");
  return paths;
}

RescueDirectory::RescueDirectory(const Path& directory, const Path& data_directory)
    : directory_(absolute_path(directory)),
      prefix_(fmt::format(
          "{:016x}",
          checksum64((absolute_path(data_directory) / "").lexically_normal().string()))) {
  DK_ASSERT(!directory.empty());
}

std::optional<std::uint64_t> RescueDirectory::recorded_cluster() const {
  constexpr std::size_t kRecordLimitBytes = 32;
  return whole_number<std::uint64_t>(read_file(file(".cluster"), kRecordLimitBytes).value_or(""));
}

Result<void> RescueDirectory::record_cluster(std::uint64_t cluster_id) const {
  DK_TRY(make_directories(directory_));
  return write_file_durably(file(".cluster"), std::to_string(cluster_id));
}

void RescueDirectory::forget_cluster() const {
  ::unlink(file(".cluster").c_str());
}

Result<Path> RescueDirectory::save(const store::Reader& state, const archive::Meta& meta) const {
  DK_TRY(make_directories(directory_));
  DK_ASSIGN(const auto scratch, Scratch::make(directory_));
  const Path draft = scratch->path() / "snapshot";
  Path path = file(fmt::format("-{}.snapshot", meta.cluster_id));
  DK_ASSIGN(const UniqueFd output, open_file(draft, O_CREAT | O_EXCL | O_WRONLY));
  DK_ASSIGN(const archive::Meta written, archive::write(state, meta, output.get(), path));
  const auto earlier = archive::Reader::open(path);
  if (earlier && (*earlier)->meta().index > written.index) return path;
  if (::fsync(output.get()) != 0 || ::rename(draft.c_str(), path.c_str()) != 0)
    return fail_errno(path.string(), errno);
  DK_TRY(fsync_directory(directory_));
  return path;
}

std::vector<Path> RescueDirectory::snapshots() const {
  std::vector<Path> found;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory_, error), end; entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    if (name.starts_with(prefix_) && name.ends_with(".snapshot")) found.push_back(entry->path());
  }
  return found;
}

bool RescueDirectory::is_in_memory() const {
  struct statfs status{};
  return ::statfs(directory_.c_str(), &status) == 0 && status.f_type == TMPFS_MAGIC;
}

}  // namespace dkron::agent
