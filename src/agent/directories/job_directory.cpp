#include "agent/directories/job_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <string>
#include <utility>

#include "agent/temporary_data_dir.h"
#include "domain/config/s3_location.h"
#include "lib/base/checksum.h"
#include "lib/base/log.h"
#include "lib/base/paths.h"
#include "lib/base/try.h"

namespace dkron::agent {
namespace {

constexpr const char* kInitialJobDirMark = "uses-initial-job-dir";

// The setting whose files a careless job in `directory` would delete, or an empty string.
std::string find_overlap(const config::Config& config, const Path& directory) {
  if (directory.empty()) return "";
  const Path& snapshots = config.snapshots.directory;
  for (const auto& [setting, path] :
       {std::pair("data-dir", config.data_dir),
        std::pair("credentials-dir", Path(config.credentials.directory)),
        std::pair("secrets-key-file", Path(config.secrets_key_file)),
        std::pair("key-file", Path(config.tls.key)), std::pair("rescue-dir", config.rescue_dir),
        std::pair("snapshot-dir", config::is_s3_url(snapshots.string()) ? Path() : snapshots)}) {
    const Path own = absolute_path(path);
    if (is_inside_directory(own, directory) || is_inside_directory(directory, own))
      return fmt::format("{} ({})", setting, own.string());
  }
  return "";
}

Result<void> check_apart(const config::Config& config, const Path& directory) {
  const std::string overlap = find_overlap(config, directory);
  if (overlap.empty()) return {};
  return invalid(fmt::format("{} overlaps {}, which a job could delete; use a separate directory",
                             directory.string(), overlap));
}

Result<Path> make_job_directory(const config::Config& config, const Path& setting) {
  Path directory = absolute_path(setting);
  DK_TRY(check_apart(config, directory));
  auto made = make_directories(directory);
  if (made && ::faccessat(AT_FDCWD, (directory / ".").c_str(), R_OK | X_OK, AT_EACCESS) != 0)
    made = fail_errno(directory.string(), errno);
  if (made) return directory;
  return invalid(fmt::format("{}; create the directory, and give it to the node's user (uid {})",
                             made.error().message, ::geteuid()));
}

// The names are predictable, and in a directory such as /tmp another user may have taken them.
Result<Path> make_default_job_directory(const config::Config& config) {
  const Path data = (absolute_path(config.data_dir) / "").lexically_normal().parent_path();
  auto directory = make_job_directory(config, data.string() + "-jobs");
  if (struct stat status{};
      directory && ::lstat(directory->c_str(), &status) == 0 && status.st_uid == ::geteuid())
    return directory;
  const std::string name = fmt::format("dkron-jobs-{}-{}", ::geteuid(), checksum64(data.string()));
  DK_ASSIGN(auto temporary, open_private_directory({Path("/var/tmp") / name, Path("/tmp") / name}));
  DK_TRY(check_apart(config, temporary.path));
  return temporary.path;
}

// A container or a chart can bring the setting without its user noticing.
void log_job_directory(const Path& directory, const char* setting) {
  log::info(
      fmt::format("config: Shell jobs start in {0}, not in the node's working directory; "
                  "to keep that, set {0} to \"\"",
                  setting),
      {{"directory", directory.string()}, {"working_directory", absolute_path(".").string()}});
}

Error as_job_dir_error(Error error) {
  error.message.insert(0, "config: cannot use job-dir: ");
  return error;
}

}  // namespace

Result<void> check_job_directory(const config::Config& config) {
  return check_apart(config, absolute_path(config.job_dir)).transform_error(as_job_dir_error);
}

Result<Path> open_job_directory(const config::Config& config) {
  if (!config.job_dir.empty()) {
    DK_ASSIGN(Path directory,
              make_job_directory(config, config.job_dir).transform_error(as_job_dir_error));
    log_job_directory(directory, "job-dir");
    return directory;
  }
  const Path mark = config.data_dir / kInitialJobDirMark;
  const bool is_marked = path_exists(mark);
  if (config.initial_job_dir.empty() && !config.has_default_job_dir) return Path();
  if (!is_marked && path_exists(config.data_dir / "runs")) return Path();
  if (!make_directories(config.data_dir)) return Path();  // Reported when it is locked.
  auto directory = config.has_default_job_dir ? make_default_job_directory(config)
                                              : make_job_directory(config, config.initial_job_dir);
  if (!directory) {
    log::warning("config: Cannot use initial-job-dir; jobs start in the node's working directory",
                 {{"error", directory.error()}});
    return Path();
  }
  if (!is_marked) {
    DK_TRY(write_file_durably(mark, ""));
    log_job_directory(*directory, config.has_default_job_dir ? "job-dir" : "initial-job-dir");
  }
  return directory;
}

cluster::Findings check_job_defaults(const config::Config& config, const Path& working_directory,
                                     const Path& home) {
  const auto& allowed = config.allowed_executors;
  const bool allows_shell = !allowed || std::ranges::contains(*allowed, "shell");
  if (!config.job_dir.empty() || config.is_witness || !allows_shell) return {};
  for (const auto& [use, directory] :
       {std::pair("start in", working_directory), std::pair("have the home", home)}) {
    const std::string overlap = find_overlap(config, directory);
    if (overlap.empty()) continue;
    return {cluster::make_finding(
        "job_dir_unsafe", config.node_name,
        fmt::format("shell jobs on {} {} {}, where a mistake can delete its {}", config.node_name,
                    use, directory.string(), overlap))};
  }
  return {};
}

}  // namespace dkron::agent
