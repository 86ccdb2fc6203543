#include "extensions/executor/nats/nats_relay.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <boost/json.hpp>
#include <cerrno>
#include <utility>

#include "lib/base/clock.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kNatsGreetingLimitBytes = std::size_t{64} * 1024;
constexpr std::string_view kNatsInfo = "INFO ";

// The limit also applies to connect(). Zero means none.
void limit_socket_calls(int fd, milliseconds limit) {
  const timeval time{limit.count() / 1000, limit.count() % 1000 * 1000};
  ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &time, sizeof(time));
  ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof(time));
}

UniqueFd dial_nats(const BrokerUrl& url, milliseconds limit) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(url.host.c_str(), std::to_string(url.port).c_str(), &hints, &found) != 0)
    return {};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, ::freeaddrinfo);
  for (const addrinfo* entry = found; entry != nullptr; entry = entry->ai_next) {
    UniqueFd fd(::socket(entry->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    limit_socket_calls(fd.get(), limit);
    if (::connect(fd.get(), entry->ai_addr, entry->ai_addrlen) == 0) return fd;
  }
  return {};
}

// The server sends nothing after this line until the client has spoken.
std::optional<boost::json::object> read_nats_greeting(int fd, milliseconds limit) {
  const Duration deadline = system_clock().steady() + limit;
  std::string line;
  std::array<char, 4096> buffer{};
  while (!line.ends_with('\n')) {
    if (line.size() > kNatsGreetingLimitBytes || system_clock().steady() > deadline) return {};
    const ssize_t size = ::recv(fd, buffer.data(), buffer.size(), 0);
    if (size <= 0) return {};
    line.append(buffer.data(), static_cast<std::size_t>(size));
  }
  if (!line.starts_with(kNatsInfo)) return {};
  return codec::parse_object(std::string_view(line).substr(kNatsInfo.size()));
}

UniqueFd listen_on_loopback() {
  UniqueFd fd(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (::bind(fd.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)) != 0 ||
      ::listen(fd.get(), 1) != 0)
    return {};
  return fd;
}

bool send_to_socket(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t size = ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (size < 0 && errno != EINTR) return false;
    if (size > 0) bytes.remove_prefix(static_cast<std::size_t>(size));
  }
  return true;
}

// Afterwards it shuts both sockets down, which also ends the copy in the other direction.
void copy_between_sockets(int from, int to) {
  const int on = 1;
  ::setsockopt(to, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  std::array<char, 16'384> buffer{};
  for (;;) {
    const ssize_t size = ::recv(from, buffer.data(), buffer.size(), 0);
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0 || !send_to_socket(to, {buffer.data(), static_cast<std::size_t>(size)})) break;
  }
  ::shutdown(from, SHUT_RDWR);
  ::shutdown(to, SHUT_RDWR);
}

}  // namespace

std::unique_ptr<NatsRelay> NatsRelay::open(const BrokerUrl& url, milliseconds limit) {
  UniqueFd server = dial_nats(url, limit);
  auto info = server.is_open() ? read_nats_greeting(server.get(), limit) : std::nullopt;
  if (!info || (*info)["tls_available"] != true) return nullptr;
  (*info)["tls_required"] = true;
  limit_socket_calls(server.get(), milliseconds(0));
  UniqueFd listener = listen_on_loopback();
  if (!listener.is_open()) return nullptr;
  return std::make_unique<NatsRelay>(
      std::move(server), std::move(listener),
      std::string(kNatsInfo) + boost::json::serialize(*info) + "\r\n");
}

NatsRelay::NatsRelay(UniqueFd server, UniqueFd listener, std::string greeting)
    : server_(std::move(server)),
      listener_(std::move(listener)),
      thread_(&NatsRelay::run, this, std::move(greeting)) {}

NatsRelay::~NatsRelay() {
  ::shutdown(listener_.get(), SHUT_RDWR);
  ::shutdown(server_.get(), SHUT_RDWR);
  thread_.join();
}

std::string NatsRelay::address() const {
  sockaddr_in address{};
  socklen_t size = sizeof(address);
  ::getsockname(listener_.get(), reinterpret_cast<sockaddr*>(&address), &size);
  return "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
}

void NatsRelay::run(const std::string& greeting) {
  const UniqueFd client(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  ::shutdown(listener_.get(), SHUT_RDWR);
  if (!client.is_open() || !send_to_socket(client.get(), greeting)) return;
  std::thread upstream(copy_between_sockets, client.get(), server_.get());
  copy_between_sockets(server_.get(), client.get());
  upstream.join();
}

}  // namespace dkron::executor
