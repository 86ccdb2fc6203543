#include "tools/cli/demo/demo_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>

#include "lib/base/paths.h"
#include "lib/base/try.h"
#include "tools/cli/demo/process_tree.h"

namespace dkron::cli {
namespace {

constexpr const char* kDemoPrefix = "dkron-demo-";
// It is written after the lock is taken, and holds the directory's name, so that neither a demo
// that is starting nor a user's copy is taken for an abandoned directory.
constexpr const char* kDemoMarker = "temporary";

void remove_demo_directory(const Path& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  // A job may have left a directory that is not writable.
  for (fs::recursive_directory_iterator next(path, error), end; !error && next != end;
       next.increment(error)) {
    if (fs::is_directory(next->symlink_status(error))) ::chmod(next->path().c_str(), 0700);
  }
  fs::remove_all(path, error);
  if (error)
    std::fprintf(stderr, "warning: cannot remove %s: %s\n", path.c_str(), error.message().c_str());
}

void remove_abandoned_demos(const Path& parent) {
  std::error_code error;
  for (std::filesystem::directory_iterator next(parent, error), end; !error && next != end;
       next.increment(error)) {
    const std::string name = next->path().filename();
    if (!name.starts_with(kDemoPrefix)) continue;
    const auto directory = open_file(next->path(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
    struct stat status{};
    if (directory && ::fstat(directory->get(), &status) == 0 && status.st_uid == ::geteuid() &&
        read_file(next->path() / kDemoMarker, name.size()).value_or("") == name &&
        ::flock(directory->get(), LOCK_EX | LOCK_NB) == 0)
      remove_demo_directory(next->path());
  }
}

// Closing the descriptors makes the helpers clean up.
void end_after_cleanup(int number) {
  ::closefrom(STDERR_FILENO + 1);
  while (::wait(nullptr) > 0) continue;
  ::signal(number, SIG_DFL);
  ::raise(number);
  ::_exit(128 + number);  // The first process of a container cannot be ended by its own signal.
}

void clean_up_on_signals() {
  struct sigaction action{};
  action.sa_handler = end_after_cleanup;
  action.sa_flags = SA_NODEFER;
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    // A signal that nohup has turned off stays off.
    if (::signal(number, SIG_IGN) != SIG_IGN) ::sigaction(number, &action, nullptr);
  }
}

}  // namespace

Result<std::unique_ptr<DemoDirectory>> DemoDirectory::make() {
  const char* chosen = std::getenv("TMPDIR");
  const Path parent = absolute_path(chosen != nullptr && *chosen != '\0' ? chosen : "/tmp");
  remove_abandoned_demos(parent);
  std::string name = (parent / kDemoPrefix).string() + "XXXXXX";
  if (::mkdtemp(name.data()) == nullptr) {
    const int reason = errno;
    return fail_errno("cannot create a directory in TMPDIR (" + parent.string() + ")", reason);
  }
  std::unique_ptr<DemoDirectory> directory(new DemoDirectory());
  directory->path_ = name;
  DK_ASSIGN(directory->lock_, open_file(name, O_RDONLY | O_DIRECTORY));
  ::flock(directory->lock_.get(), LOCK_SH);
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return fail_errno("cannot create a pipe", errno);
  const UniqueFd watched(ends[0]);
  directory->lease_ = UniqueFd(ends[1]);
  const auto remove_when_unused = [&watched, &name] {
    ::setsid();
    char unused = 0;
    if (::read(watched.get(), &unused, 1) == 0) remove_demo_directory(name);
  };
  DK_ASSIGN(directory->remover_,
            fork_helper({watched.get(), directory->lock_.get()}, remove_when_unused));
  clean_up_on_signals();
  DK_TRY(write_file(directory->path_ / kDemoMarker, directory->path_.filename().string()));
  return directory;
}

DemoDirectory::~DemoDirectory() {
  lease_.reset();
  int status = -1;
  if (remover_ != 0) ::waitpid(remover_, &status, 0);
  if (status != 0) remove_demo_directory(path_);
}

}  // namespace dkron::cli
