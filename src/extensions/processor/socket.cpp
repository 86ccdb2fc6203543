#include "extensions/processor/socket.h"

#include <netdb.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

#include <cerrno>
#include <cstring>

#include "lib/net/dead_peer.h"

namespace dkron::processor {
namespace {

// Linux takes the limit of sending for connecting too.
void set_limits(int fd) {
  const timeval limit{std::chrono::duration_cast<seconds>(kSocketLimit).count(), 0};
  ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
  ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
}

bool is_inet_address(std::string_view address) {
  return address.starts_with("tcp://") || address.starts_with("udp://");
}

Result<UniqueFd> connect_unix(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof(address.sun_path))
    return fail(ErrorCode::InvalidArgument, path + ": the path is too long for a socket");
  std::memcpy(address.sun_path, path.data(), path.size());
  for (const int type : {SOCK_DGRAM, SOCK_STREAM}) {
    UniqueFd fd(::socket(AF_UNIX, type | SOCK_CLOEXEC, 0));
    if (!fd.is_open()) return fail_errno(path, errno);
    set_limits(fd.get());
    if (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0)
      return fd;
    if (errno != EPROTOTYPE) return fail_errno(path, errno);
  }
  return fail_errno(path, EPROTOTYPE);
}

Result<UniqueFd> connect_inet(const std::string& address, int type) {
  const auto colon = address.rfind(':');
  if (colon == std::string::npos)
    return fail(ErrorCode::InvalidArgument, address + ": the port is missing");
  std::string host = address.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']')
    host = host.substr(1, host.size() - 2);
  addrinfo hints{};
  hints.ai_socktype = type;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(host.c_str(), address.substr(colon + 1).c_str(), &hints, &found);
  if (error != 0)
    return fail(ErrorCode::Unavailable, "lookup " + host + ": " + ::gai_strerror(error));
  int last_error = ECONNREFUSED;
  UniqueFd connected;
  for (const addrinfo* one = found; one != nullptr && !connected.is_open(); one = one->ai_next) {
    UniqueFd fd(::socket(one->ai_family, one->ai_socktype | SOCK_CLOEXEC, one->ai_protocol));
    if (!fd.is_open()) continue;
    set_limits(fd.get());
    net::drop_dead_peer(fd.get(), net::kDeadPeerTimeout);
    if (::connect(fd.get(), one->ai_addr, one->ai_addrlen) == 0) {
      connected = std::move(fd);
    } else {
      last_error = errno == EINPROGRESS ? ETIMEDOUT : errno;  // That is how the limit shows.
    }
  }
  ::freeaddrinfo(found);
  if (!connected.is_open()) return fail_errno(address, last_error);
  return connected;
}

}  // namespace

Result<UniqueFd> connect_to(const std::string& address) {
  if (address.starts_with("unix://")) return connect_unix(address.substr(7));
  if (address.starts_with("udp://")) return connect_inet(address.substr(6), SOCK_DGRAM);
  if (address.starts_with("tcp://")) return connect_inet(address.substr(6), SOCK_STREAM);
  return fail(ErrorCode::InvalidArgument,
              address + ": the address must begin with unix://, udp:// or tcp://");
}

bool is_socket_address(std::string_view address) {
  if (address.starts_with("unix://")) return address.size() > 7;
  if (!is_inet_address(address)) return false;
  const std::size_t colon = address.rfind(':');
  return colon > 6 && colon + 1 < address.size() && address.find_first_of("/ ", 6) == address.npos;
}

std::string with_default_port(std::string address, std::string_view port) {
  if (is_inet_address(address) && (address.ends_with(']') || address.find(':', 6) == address.npos))
    address.append(":").append(port);
  return address;
}

Result<void> send_all(int fd, std::string_view bytes, const std::string& address) {
  while (!bytes.empty()) {
    const ssize_t size = ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) return fail_errno(address, errno);
    bytes.remove_prefix(static_cast<std::size_t>(size));
  }
  return {};
}

}  // namespace dkron::processor
