#include "lib/telemetry/statsd_socket.h"

#include <netdb.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

#include <cerrno>
#include <memory>

namespace dkron::telemetry {
namespace {

// A Unix socket queues few datagrams, so a send waits briefly for the receiver.
constexpr timeval kUnixSendLimit{0, 100'000};

Result<UniqueFd> open_unix_socket(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.empty() || path.size() >= sizeof address.sun_path)
    return invalid("the socket path \"" + path + "\" must have 1 to 107 bytes");
  path.copy(address.sun_path, path.size());
  UniqueFd fd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!fd.is_open() ||
      ::setsockopt(fd.get(), SOL_SOCKET, SO_SNDTIMEO, &kUnixSendLimit, sizeof kUnixSendLimit) !=
          0 ||
      ::connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return fail_errno(path, errno);
  return fd;
}

Result<UniqueFd> open_udp_socket(const std::string& address) {
  const std::size_t colon = address.ends_with(']') ? address.npos : address.rfind(':');
  std::string host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const std::string port = colon == address.npos ? "8125" : address.substr(colon + 1);
  addrinfo hints{};
  hints.ai_socktype = SOCK_DGRAM;
  addrinfo* list = nullptr;
  if (::getaddrinfo(host.empty() ? "127.0.0.1" : host.c_str(), port.c_str(), &hints, &list) != 0)
    return fail(ErrorCode::NotFound, "lookup " + address + ": no such host");
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(list, &::freeaddrinfo);
  // UDP cannot tell which address has a listener. Like Go, prefer IPv4.
  for (const int family : {AF_INET, AF_INET6}) {
    for (const addrinfo* one = list; one != nullptr; one = one->ai_next) {
      if (one->ai_family != family) continue;
      UniqueFd fd(::socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
      if (fd.is_open() && ::connect(fd.get(), one->ai_addr, one->ai_addrlen) == 0) return fd;
    }
  }
  return fail(ErrorCode::Io, "cannot open a socket to " + address);
}

}  // namespace

bool is_unix_address(std::string_view address) {
  return address.starts_with("unix://") || address.starts_with("unixgram://");
}

Result<UniqueFd> open_statsd_socket(const std::string& address) {
  const std::size_t scheme_end = address.find("://");
  if (scheme_end == address.npos) return open_udp_socket(address);
  const std::string rest = address.substr(scheme_end + 3);
  if (is_unix_address(address)) return open_unix_socket(rest);
  if (address.starts_with("udp://")) return open_udp_socket(rest);
  return invalid("unsupported address " + address + ": use host:port or unix:///path");
}

}  // namespace dkron::telemetry
