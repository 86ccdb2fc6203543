#include "extensions/plugin/sockets.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

namespace dkron::plugin {
namespace {

constexpr int kSocketType = SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK;
constexpr int kBacklog = 4;

Result<sockaddr_un> unix_address(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path)
    return invalid("a socket path is longer than 107 bytes; set TMPDIR to a shorter directory");
  path.copy(address.sun_path, path.size());
  return address;
}

// A TCP connection that is refused later shows as the end of the stream.
template <class Address>
Result<UniqueFd> connect_socket(int family, const Address& address) {
  UniqueFd fd(::socket(family, kSocketType, 0));
  if (!fd.is_open() ||
      (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 &&
       errno != EINPROGRESS))
    return fail_errno("cannot connect to its socket", errno);
  return fd;
}

}  // namespace

Result<UniqueFd> connect_to(const Endpoint& endpoint) {
  if (endpoint.port == 0) {
    const auto address = unix_address(endpoint.address);
    if (!address) return fail(address.error());
    return connect_socket(AF_UNIX, *address);
  }
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(endpoint.port);
  if (::inet_pton(AF_INET, endpoint.address.c_str(), &address.sin_addr) != 1)
    return invalid("its handshake has an invalid IP address");
  return connect_socket(AF_INET, address);
}

Result<UniqueFd> listen_on(const Path& path) {
  const auto address = unix_address(path.string());
  if (!address) return fail(address.error());
  UniqueFd fd(::socket(AF_UNIX, kSocketType, 0));
  if (!fd.is_open() ||
      ::bind(fd.get(), reinterpret_cast<const sockaddr*>(&*address), sizeof *address) != 0 ||
      ::listen(fd.get(), kBacklog) != 0)
    return fail_errno("cannot listen on " + path.string(), errno);
  return fd;
}

std::optional<std::string> read_some(int fd) {
  std::array<char, std::size_t{64} * 1024> buffer;
  const ssize_t size = ::read(fd, buffer.data(), buffer.size());
  if (size > 0) return std::string(buffer.data(), static_cast<std::size_t>(size));
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return std::string();
  return std::nullopt;
}

ReadWatch::ReadWatch(net::Loop& loop, UniqueFd fd, std::function<bool(int)> on_readable)
    : loop_(loop), fd_(std::move(fd)), on_readable_(std::move(on_readable)) {
  arm();
}

void ReadWatch::arm() {
  watch_.reset();  // A descriptor can have only one watch.
  watch_ = loop_.watch_readable(fd_.get(), [this] {
    if (on_readable_(fd_.get())) arm();
  });
}

}  // namespace dkron::plugin
