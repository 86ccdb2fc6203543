#include "lib/process/reaper_link.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <cerrno>

namespace dkron::process {
namespace {

constexpr std::size_t kReadBytes = std::size_t{16} * 1024;
constexpr std::size_t kExitLimitBytes = 4096;

// Empty when there is none; a power cut may have left an empty file.
reaper::Exit read_left(const Path& output_path) {
  const auto bytes = read_file(exit_path(output_path), kExitLimitBytes);
  reaper::Exit exit;
  if (!bytes || !exit.ParseFromString(*bytes)) exit.Clear();
  return exit;
}

}  // namespace

bool send_all(int socket, const std::string& bytes) {
  std::size_t sent = 0;
  while (sent < bytes.size()) {
    const ssize_t size = ::send(socket, bytes.data() + sent, bytes.size() - sent, MSG_NOSIGNAL);
    if (size < 0 && errno == EAGAIN) {  // The loop may have made the socket non-blocking.
      pollfd item{socket, POLLOUT, 0};
      ::poll(&item, 1, -1);
      continue;
    }
    if (size < 0 && errno == EINTR) continue;
    if (size < 0) return false;
    sent += static_cast<std::size_t>(size);
  }
  return true;
}

bool Inbox::fill(int socket) {
  bytes_.erase(0, std::exchange(taken_, 0));
  for (;;) {
    const std::size_t before = bytes_.size();
    bytes_.resize(before + kReadBytes);
    const ssize_t size = ::recv(socket, bytes_.data() + before, kReadBytes, MSG_DONTWAIT);
    const int error = errno;
    bytes_.resize(before + static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    if (size < 0 && error == EINTR) continue;
    if (size < 0) return error == EAGAIN;
    if (size == 0) return false;
    if (static_cast<std::size_t>(size) < kReadBytes) return true;
  }
}

reaper::Exit to_message(const Exit& exit) {
  reaper::Exit message;
  message.set_at_ns(exit.at.unix_nanos());
  message.set_code(exit.status.code);
  message.set_signal(exit.status.signal);
  message.set_core_dumped(exit.status.core_dumped);
  message.set_interruption(static_cast<std::uint32_t>(exit.interruption));
  return message;
}

Exit from_message(const reaper::Exit& exit) {
  return {{exit.code(), exit.signal(), exit.core_dumped()},
          Instant::from_unix_nanos(exit.at_ns()),
          static_cast<Interruption>(exit.interruption())};
}

Result<void> write_exit(const Path& output_path, const reaper::Exit& exit) {
  if (auto output = open_file(output_path, O_PATH); !output) return fail(output.error());
  const Path path = exit_path(output_path);
  auto file = open_file(path, O_WRONLY | O_CREAT | O_TRUNC);
  return file ? write_all(file->get(), exit.SerializeAsString(), path) : fail(file.error());
}

bool reaper_handles_shutdown(const Path& output_path) {
  return read_left(output_path).handles_shutdown();
}

Path exit_path(const Path& output_path) {
  return output_path.string() + ".exit";
}

std::optional<Exit> read_exit(const Path& output_path) {
  const reaper::Exit exit = read_left(output_path);
  return exit.at_ns() == 0 ? std::nullopt : std::optional(from_message(exit));
}

std::optional<ProcessId> read_process(const Path& output_path) {
  const reaper::Exit exit = read_left(output_path);
  if (exit.pid() == 0) return std::nullopt;
  return ProcessId{exit.pid(), exit.start_time_ticks()};
}

}  // namespace dkron::process
