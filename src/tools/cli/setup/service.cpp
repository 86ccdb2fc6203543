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

#include "lib/base/paths.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "lib/process/capture.h"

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

// Includes the administrator's drop-in files. Empty if it is not set.
Result<std::string> unit_property(const std::string& name) {
  const auto shown =
      process::run_captured({"systemctl", "show", "--value", "--property=" + name, "dkron.service"},
                            {.timeout = seconds(30)});
  if (shown && shown->status.success()) return std::string(go::trim_space(shown->output));
  return fail(ErrorCode::Io, "cannot ask systemd for the user of dkron.service: " +
                                 (shown ? shown->errors : shown.error().message));
}

std::unexpected<Error> unknown_account(const std::string& setting) {
  return fail(ErrorCode::NotFound, "dkron.service has " + setting +
                                       ", which does not exist. Create it, or run `systemctl "
                                       "edit dkron`");
}

}  // namespace

Result<NodeUser> NodeUser::of(const Path& config_dir) {
  NodeUser user;
  if (::geteuid() != 0 || config_dir != kSystemConfigDir) return user;
  std::string name = "dkron";
  std::string group_name;
  if (has_service()) {
    DK_ASSIGN(name, unit_property("User"));
    DK_ASSIGN(group_name, unit_property("Group"));
  }
  const auto uid = whole_number<uid_t>(name.empty() ? "0" : name);
  const passwd* entry = uid ? ::getpwuid(*uid) : ::getpwnam(name.c_str());
  if (entry == nullptr && has_service()) return unknown_account("User=" + name);
  if (entry == nullptr) return user;
  user.name_ = entry->pw_name;
  user.uid_ = entry->pw_uid;
  user.gid_ = entry->pw_gid;
  if (group_name.empty()) return user;
  const auto gid = whole_number<gid_t>(group_name);
  const group* found = gid ? ::getgrgid(*gid) : ::getgrnam(group_name.c_str());
  if (found == nullptr) return unknown_account("Group=" + group_name);
  user.gid_ = found->gr_gid;
  return user;
}

Result<NodeUser> NodeUser::of_data(const Path& data_dir) {
  if (has_service() && is_same_path(data_dir, kSystemDataDir)) return of(kSystemConfigDir);
  struct stat status{};
  if (::geteuid() != 0 || ::stat(data_dir.c_str(), &status) != 0 || status.st_uid == 0)
    return NodeUser();
  NodeUser owner;
  const passwd* entry = ::getpwuid(status.st_uid);
  owner.name_ = entry != nullptr ? entry->pw_name : std::to_string(status.st_uid);
  owner.uid_ = status.st_uid;
  owner.gid_ = status.st_gid;
  // The owner of a container's volume may be unable to reach it under this path.
  const auto reached = owner.run([&data_dir]() -> Result<void> {
    if (::eaccess(data_dir.c_str(), W_OK) == 0) return {};
    return fail_errno(data_dir.string(), errno);
  });
  if (reached) return owner;
  std::fprintf(stderr, "warning: the new files in %s will belong to root; give them to %s\n",
               data_dir.c_str(), owner.name_.c_str());
  return NodeUser();
}

Result<void> NodeUser::make_directory(const Path& directory) const {
  if (!is_service()) return make_directories(directory);
  const auto as_user = [this, &directory]() -> Result<void> {
    DK_TRY(make_directories(directory));
    if (::eaccess(directory.c_str(), W_OK) == 0) return {};
    return fail_errno("the user " + name_ + " cannot write to " + directory.string(), errno);
  };
  if (run(as_user)) return {};
  // Root follows no link here, in any part of the path.
  DK_ASSIGN(UniqueFd at, open_file("/", O_RDONLY | O_DIRECTORY));
  std::error_code error;
  const Path absolute = std::filesystem::absolute(directory / "", error).parent_path();
  if (error) return fail_errno(directory.string(), error.value());
  for (const Path& part : absolute.relative_path()) {
    const bool is_new = ::mkdirat(at.get(), part.c_str(), 0700) == 0;
    at =
        UniqueFd(::openat(at.get(), part.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!at.is_open() || (is_new && ::fchmod(at.get(), 0755) != 0))
      return fail_errno("cannot create " + directory.string() + " for the user " + name_, errno);
  }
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

Result<Path> NodeUser::readable_copy(const Path& file, std::unique_ptr<Scratch>* scratch) const {
  if (uid_ == 0) return file;
  DK_ASSIGN(*scratch, Scratch::make());
  Path copy = (*scratch)->path() / "copy";
  std::error_code error;
  std::filesystem::copy_file(file, copy, error);
  if (error) return fail_errno(copy.string(), error.value());
  DK_TRY(share(copy));
  DK_TRY(share((*scratch)->path()));
  return copy;
}

Result<void> NodeUser::run(const std::function<Result<void>()>& work) const {
  if (!is_service()) return work();
  const gid_t own_group = ::getegid();
  if (::initgroups(name_.c_str(), gid_) != 0 || ::setegid(gid_) != 0 || ::seteuid(uid_) != 0)
    return fail_errno("cannot act as the user " + name_, errno);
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
