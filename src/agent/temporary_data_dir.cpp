#include "agent/temporary_data_dir.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "lib/base/checksum.h"
#include "lib/base/log.h"

namespace dkron::agent {
namespace {

Result<void> make_writable_directory(const Path& path) {
  if (auto made = make_directories(path); !made) return made;
  if (::faccessat(AT_FDCWD, path.c_str(), W_OK | X_OK, AT_EACCESS) == 0) return {};
  const int reason = errno;
  return fail_errno(path.string(), reason);
}

// The name is predictable, so another user may have created it first.
Result<UniqueFd> lock_private_directory(const Path& path) {
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) {
    const int reason = errno;
    return fail_errno(path.string(), reason);
  }
  auto directory = open_file(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  if (!directory) return directory;
  struct stat status{};
  if (::fstat(directory->get(), &status) != 0 || status.st_uid != ::geteuid() ||
      (status.st_mode & 077U) != 0)
    return fail(ErrorCode::Conflict, path.string() + " is not private to this user");
  if (auto writable = make_writable_directory(path); !writable) return fail(writable.error());
  ::flock(directory->get(), LOCK_SH | LOCK_NB);
  return directory;
}

}  // namespace

Result<PrivateDirectory> open_private_directory(const std::vector<Path>& candidates) {
  std::string reasons;
  for (const Path& path : candidates) {
    auto lock = lock_private_directory(path);
    if (lock) return PrivateDirectory{path, std::move(*lock)};
    reasons.append(reasons.empty() ? "" : "; ").append(lock.error().message);
  }
  return fail(ErrorCode::Io, reasons);
}

Result<PrivateDirectory> open_temporary_data_dir(const std::vector<Path>& parents,
                                                 const std::string& identity) {
  std::vector<Path> candidates = parents;
  for (Path& path : candidates)
    path /=
        "dkron-agent-" + std::to_string(::geteuid()) + "-" + std::to_string(checksum64(identity));
  return open_private_directory(candidates);
}

Result<UniqueFd> replace_unwritable_data_dir(const config::Sources& sources,
                                             config::Loaded* loaded) {
  config::Config& config = loaded->config;
  if (config.server || loaded->has_explicit_data_dir) return UniqueFd();
  const auto writable = make_writable_directory(config.data_dir);
  if (writable) return UniqueFd();
  std::vector<Path> parents{"/tmp", "/var/tmp", "/dev/shm"};
  const auto chosen = sources.environment.find("TMPDIR");
  if (chosen != sources.environment.end() && !chosen->second.empty())
    parents.insert(parents.begin(), chosen->second);
  auto temporary = open_temporary_data_dir(parents, config.node_name + "\n" + config.bind_addr +
                                                        "\n" + sources.working_directory.string());
  if (!temporary) {
    return fail(ErrorCode::Io, "cannot write to the default data directory (" +
                                   writable.error().message + ") or to a temporary one (" +
                                   temporary.error().message +
                                   "). Set data-dir to a writable directory");
  }
  log::warning(
      "agent: Cannot write to the default data directory; using a temporary one. If it is removed, "
      "the runs that it holds are recorded as lost. Set data-dir to keep them",
      {{"data_dir", temporary->path.string()}, {"error", writable.error()}});
  config.data_dir = std::move(temporary->path);
  return std::move(temporary->lock);
}

}  // namespace dkron::agent
