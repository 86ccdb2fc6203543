#include "lib/base/file.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace dkron {

void UniqueFd::reset() {
  if (fd_ >= 0) ::close(fd_);
  fd_ = -1;
}

Result<UniqueFd> open_file(const Path& path, int flags, unsigned mode) {
  const int fd = ::open(path.c_str(), flags | O_CLOEXEC, static_cast<mode_t>(mode));
  if (fd < 0) {
    const int error = errno;
    if (error == ENOENT)
      return fail(ErrorCode::NotFound, path.string() + ": no such file or directory");
    return fail_errno(path.string(), error);
  }
  return UniqueFd(fd);
}

Result<std::string> read_file(const Path& path, std::size_t limit_bytes) {
  auto fd = open_file(path, O_RDONLY);
  if (!fd) return fail(fd.error());
  std::string content;
  char buffer[64 * 1024];
  for (;;) {
    const ssize_t n = ::read(fd->get(), buffer, sizeof buffer);
    if (n < 0) {
      if (errno == EINTR) continue;
      return fail_errno(path.string(), errno);
    }
    if (n == 0) return content;
    if (content.size() + static_cast<std::size_t>(n) > limit_bytes) {
      return fail(ErrorCode::TooLarge,
                  path.string() + " is larger than " + std::to_string(limit_bytes) + " bytes");
    }
    content.append(buffer, static_cast<std::size_t>(n));
  }
}

Result<void> append_to_file(const Path& path, std::string_view bytes) {
  const auto file = open_file(path, O_WRONLY | O_CREAT | O_APPEND);
  if (!file) return fail(file.error());
  return write_all(file->get(), bytes, path);
}

Result<void> write_all(int fd, std::string_view content, const Path& path_for_errors) {
  while (!content.empty()) {
    const ssize_t n = ::write(fd, content.data(), content.size());
    if (n < 0) {
      if (errno == EINTR) continue;
      return fail_errno(path_for_errors.string(), errno);
    }
    content.remove_prefix(static_cast<std::size_t>(n));
  }
  return {};
}

namespace {

// Writers of one path share the name of their draft, so that crashes leave at most one behind. They
// take turns, except on a file system that has no locks.
Result<UniqueFd> open_draft(const Path& path, unsigned mode) {
  for (;;) {
    auto fd = open_file(path, O_WRONLY | O_CREAT, mode);
    if (!fd) return fd;
    while (::flock(fd->get(), LOCK_EX) != 0) {
      if (errno != EINTR) return fd;
    }
    struct stat opened{};
    struct stat named{};
    if (::fstat(fd->get(), &opened) != 0) return fail_errno(path.string(), errno);
    if (::stat(path.c_str(), &named) != 0) {
      if (errno != ENOENT) return fail_errno(path.string(), errno);
    } else if (named.st_ino == opened.st_ino) {
      return fd;
    }
    // The writer before this one has renamed the file.
  }
}

Result<void> fill_draft(int fd, const Path& path, std::string_view content, bool is_synced) {
  if (::ftruncate(fd, 0) != 0) return fail_errno(path.string(), errno);
  if (auto written = write_all(fd, content, path); !written) return written;
  if (is_synced && ::fsync(fd) != 0) return fail_errno(path.string(), errno);
  return {};
}

Result<void> replace_file(const Path& path, std::string_view content, unsigned mode,
                          bool is_synced) {
  const Path temporary = path.string() + ".tmp";
  const auto draft = open_draft(temporary, mode);
  auto written = draft.and_then(
      [&](const UniqueFd& fd) { return fill_draft(fd.get(), temporary, content, is_synced); });
  if (written && ::rename(temporary.c_str(), path.c_str()) != 0)
    written = fail_errno(path.string(), errno);
  if (!written) {
    ::unlink(temporary.c_str());  // What is left of it takes room that may be missing.
  }
  return written;
}

}  // namespace

Result<void> write_file(const Path& path, std::string_view content, unsigned mode) {
  return replace_file(path, content, mode, false);
}

Result<void> write_file_durably(const Path& path, std::string_view content, unsigned mode) {
  auto written = replace_file(path, content, mode, true);
  if (!written) return written;
  return fsync_directory(path.has_parent_path() ? path.parent_path() : Path("."));
}

Result<void> fsync_directory(const Path& directory) {
  auto fd = open_file(directory, O_RDONLY | O_DIRECTORY);
  if (!fd) return fail(fd.error());
  if (::fsync(fd->get()) != 0) return fail_errno(directory.string(), errno);
  return {};
}

bool use_spare(const Path& spare, const Path& path) {
  return ::renameat2(AT_FDCWD, spare.c_str(), AT_FDCWD, path.c_str(), RENAME_NOREPLACE) == 0;
}

Result<void> make_directories(const Path& directory, unsigned mode) {
  Path so_far;
  for (const Path& part : directory) {
    so_far /= part;
    if (::mkdir(so_far.c_str(), mode) == 0 || errno == EEXIST) continue;
    const int error = errno;
    std::error_code ignored;
    if (!std::filesystem::is_directory(so_far, ignored)) return fail_errno(so_far.string(), error);
  }
  std::error_code ignored;
  if (!std::filesystem::is_directory(directory, ignored)) {
    return fail(ErrorCode::Io, directory.string() + ": not a directory");
  }
  return {};
}

Result<UniqueFd> lock_file(const Path& path, Duration patience) {
  constexpr int kPauseMs = 5;
  auto fd = open_file(path, O_RDWR | O_CREAT);
  if (!fd) return fd;
  while (::flock(fd->get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return fail_errno(path.string(), errno);
    if (patience <= Duration(0)) {
      return fail(ErrorCode::Conflict, path.string() + " is locked by another process");
    }
    ::poll(nullptr, 0, kPauseMs);  // Nothing tells of a lock's end.
    patience -= milliseconds(kPauseMs);
  }
  return fd;
}

}  // namespace dkron
