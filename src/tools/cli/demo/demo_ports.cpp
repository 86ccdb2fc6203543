#include "tools/cli/demo/demo_ports.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstdint>
#include <utility>

#include "lib/base/try.h"

namespace dkron::cli {
namespace {

// These are not the default ports, so the clients of a real server never reach a demo.
constexpr int kFirstDemoPort = 18'080;
constexpr int kDemoPortCount = 3 * DemoPorts::kNodes;
constexpr int kDemoBlockDistance = 20;
constexpr int kDemoBlocks = 32;

Result<UniqueFd> bind_demo_port(in_addr host, int port, int type) {
  UniqueFd socket(::socket(AF_INET, type | SOCK_CLOEXEC, 0));
  const int reuse = type == SOCK_STREAM ? 1 : 0;  // An earlier demo leaves closed connections.
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse);
  const sockaddr_in address{AF_INET, htons(static_cast<std::uint16_t>(port)), host, {}};
  if (::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0)
    return socket;
  const int reason = errno;
  return fail_errno(fmt::format("cannot use port {}", port), reason);
}

Result<DemoPorts> reserve_demo_block(in_addr host, DemoPorts ports) {
  for (int port = ports.first; port < ports.first + kDemoPortCount; ++port) {
    DK_ASSIGN(UniqueFd socket, bind_demo_port(host, port, SOCK_DGRAM));
    if (port < ports.gossip(0) || port >= ports.rpc(0))
      ports.reservations.push_back(std::move(socket));
    DK_TRY(bind_demo_port(host, port, SOCK_STREAM));
  }
  return ports;
}

}  // namespace

Result<DemoPorts> DemoPorts::reserve(const std::string& address, std::optional<int> first) {
  in_addr host{};
  if (::inet_pton(AF_INET, address.c_str(), &host) != 1 || !address.starts_with("127."))
    return invalid("--address must be in 127.0.0.0/8, because the demo has no authentication");
  if (first && (*first < 1'024 || *first > 65'536 - kDemoPortCount))
    return invalid(fmt::format("--port must be between 1024 and {}", 65'536 - kDemoPortCount));
  auto ports = reserve_demo_block(host, {address, first.value_or(kFirstDemoPort)});
  for (int block = 1; !ports && !first && block < kDemoBlocks; ++block)
    ports = reserve_demo_block(host, {address, kFirstDemoPort + block * kDemoBlockDistance});
  if (ports) return ports;
  return fail(ErrorCode::Conflict,
              fmt::format("{}. The demo needs {} consecutive ports; choose others with --port",
                          ports.error().message, kDemoPortCount));
}

Result<UniqueFd> DemoPorts::listen(int port) const {
  in_addr host{};
  ::inet_pton(AF_INET, address.c_str(), &host);
  DK_ASSIGN(UniqueFd socket, bind_demo_port(host, port, SOCK_STREAM));
  if (::listen(socket.get(), SOMAXCONN) == 0) return socket;
  const int reason = errno;
  return fail_errno(fmt::format("cannot listen on port {}", port), reason);
}

UniqueFd DemoPorts::connect(int port) const {
  UniqueFd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in target{AF_INET, htons(static_cast<std::uint16_t>(port)), {}, {}};
  ::inet_pton(AF_INET, address.c_str(), &target.sin_addr);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&target), sizeof target) != 0)
    socket.reset();
  return socket;
}

}  // namespace dkron::cli
