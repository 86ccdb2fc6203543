#include "tools/cli/setup/service.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>

#include "lib/base/try.h"

namespace dkron::cli {
namespace {

Result<void> run_systemctl(std::string verb) {
  std::string program = "systemctl";
  std::string quiet = "--quiet";
  std::string unit = "dkron.service";
  const std::array<char*, 5> words{program.data(), quiet.data(), verb.data(), unit.data(), nullptr};
  std::fflush(stdout);
  pid_t child = 0;
  const int error = ::posix_spawnp(&child, words[0], nullptr, nullptr, words.data(), environ);
  if (error != 0) return fail_errno("the node is set up, but systemctl cannot be run", error);
  int status = 0;
  if (::waitpid(child, &status, 0) == child && status == 0) return {};
  return fail(ErrorCode::Io, "the node is set up, but `systemctl " + verb +
                                 " dkron` failed; see `journalctl -u dkron`");
}

}  // namespace

NodeUser NodeUser::of(const Path& config_dir) {
  NodeUser user;
  if (::geteuid() != 0 || config_dir != kSystemConfigDir) return user;
  if (const passwd* entry = ::getpwnam("dkron")) {
    user.uid_ = entry->pw_uid;
    user.gid_ = entry->pw_gid;
  }
  return user;
}

Result<void> NodeUser::make_directory(const Path& directory) const {
  if (!is_service()) return make_directories(directory);
  const auto as_user = [&directory]() -> Result<void> {
    DK_TRY(make_directories(directory));
    if (::eaccess(directory.c_str(), W_OK) == 0) return {};
    return fail_errno("the user dkron cannot write to " + directory.string(), errno);
  };
  if (run(as_user)) return {};
  // Root follows no link here, in any part of the path.
  DK_ASSIGN(UniqueFd at, open_file("/", O_RDONLY | O_DIRECTORY));
  for (const Path& part : directory.relative_path()) {
    const bool is_new = ::mkdirat(at.get(), part.c_str(), 0700) == 0;
    at =
        UniqueFd(::openat(at.get(), part.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!at.is_open() || (is_new && ::fchmod(at.get(), 0755) != 0))
      return fail_errno("cannot create " + directory.string() + " for the user dkron", errno);
  }
  std::error_code error;
  const std::filesystem::directory_iterator entries(directory, error);
  const bool is_unused = std::all_of(begin(entries), end(entries), [](const auto& entry) {
    return entry.path().filename() == "lost+found";
  });
  if (!error && is_unused && (::fchmod(at.get(), 0700) != 0 || ::fchown(at.get(), uid_, gid_) != 0))
    return fail_errno(directory.string(), errno);
  return run(as_user);
}

Result<void> NodeUser::share(const Path& path) const {
  if (!is_service()) return {};
  std::error_code error;
  const mode_t mode = std::filesystem::is_directory(path, error) ? 0750 : 0640;
  DK_ASSIGN(const UniqueFd file, open_file(path, O_RDONLY | O_NOFOLLOW));
  if (::fchown(file.get(), 0, gid_) == 0 && ::fchmod(file.get(), mode) == 0) return {};
  return fail_errno(path.string(), errno);
}

Result<void> NodeUser::run(const std::function<Result<void>()>& work) const {
  if (!is_service()) return work();
  const gid_t own_group = ::getegid();
  if (::initgroups("dkron", gid_) != 0 || ::setegid(gid_) != 0 || ::seteuid(uid_) != 0)
    return fail_errno("cannot act as the user dkron", errno);
  auto result = work();
  if (::seteuid(0) != 0 || ::setegid(own_group) != 0)
    return fail_errno("cannot act as root again", errno);
  return result;
}

bool has_service() {
  const auto has_unit = [](const Path& root) {
    return ::access((root / "systemd/system/dkron.service").c_str(), F_OK) == 0;
  };
  return ::access("/run/systemd/system", F_OK) == 0 &&
         std::ranges::any_of(std::array{"/etc", "/lib", "/usr/lib", "/usr/local/lib"}, has_unit);
}

Result<void> start_service() {
  DK_TRY(run_systemctl("enable"));
  return run_systemctl("restart");
}

}  // namespace dkron::cli
