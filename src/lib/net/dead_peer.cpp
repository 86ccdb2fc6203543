#include "lib/net/dead_peer.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdint>

namespace dkron::net {
namespace {

constexpr int kKeepaliveProbes = 3;

void set_socket_number(int fd, int level, int name, std::int64_t value) {
  const int number = static_cast<int>(value);
  ::setsockopt(fd, level, name, &number, sizeof number);
}

}  // namespace

void probe_idle_peer(int fd, Duration timeout) {
  const auto interval_s = std::max<std::int64_t>(1, timeout / seconds(kKeepaliveProbes + 1));
  set_socket_number(fd, IPPROTO_TCP, TCP_KEEPIDLE, interval_s);
  set_socket_number(fd, IPPROTO_TCP, TCP_KEEPINTVL, interval_s);
  set_socket_number(fd, IPPROTO_TCP, TCP_KEEPCNT, kKeepaliveProbes);
  set_socket_number(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
}

void drop_dead_peer(int fd, Duration timeout) {
  probe_idle_peer(fd, timeout);
  set_socket_number(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, timeout / milliseconds(1));
}

}  // namespace dkron::net
