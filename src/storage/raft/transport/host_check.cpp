#include "storage/raft/transport/host_check.h"

#include <fcntl.h>
#include <linux/aio_abi.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <system_error>

#include "storage/raft/errors.h"
#include "storage/raft/libraft.h"

namespace dkron::raft {
namespace {

Result<void> check_async_io(const Path& directory) {
  aio_context_t context = 0;
  if (::syscall(SYS_io_setup, 1, &context) == 0) {
    ::syscall(SYS_io_destroy, context);
    return {};
  }
  const int reason = errno;
  const std::string detail = "io_setup: " + std::generic_category().message(reason);
  if (reason == EAGAIN) return fail(start_error(RAFT_TOOMANY, detail, directory));
  return fail(start_error(RAFT_IOERR,
                          detail +
                              ". A server needs asynchronous I/O: use a kernel with CONFIG_AIO, "
                              "and allow the io_* system calls in the seccomp profile",
                          directory));
}

Result<void> snapshot_step_failed(const Path& directory, const std::string& step, int reason) {
  if (reason == ENOSPC || reason == EDQUOT) return {};
  return fail(ErrorCode::Io, "cannot store Raft snapshots in " + directory.string() + ": " + step +
                                 ": " + std::generic_category().message(reason) +
                                 ". A server needs /proc, and a data-dir on a file system with "
                                 "O_TMPFILE and hard links, such as ext4, XFS or Btrfs");
}

// libraft writes a snapshot to an unnamed file, and then links it into the directory.
Result<void> check_unnamed_files(const Path& directory) {
  const UniqueFd file(::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
  if (!file.is_open()) {
    const int reason = errno;
    return snapshot_step_failed(directory, "open with O_TMPFILE", reason);
  }
  const std::string source = "/proc/self/fd/" + std::to_string(file.get());
  const Path probe = directory / "tmp-probe";
  ::unlink(probe.c_str());
  if (::linkat(AT_FDCWD, source.c_str(), AT_FDCWD, probe.c_str(), AT_SYMLINK_FOLLOW) != 0) {
    const int reason = errno;
    return snapshot_step_failed(directory, "linkat " + source, reason);
  }
  ::unlink(probe.c_str());
  return {};
}

}  // namespace

Result<void> check_host(const Path& directory) {
  if (auto checked = check_async_io(directory); !checked) return checked;
  return check_unnamed_files(directory);
}

}  // namespace dkron::raft
