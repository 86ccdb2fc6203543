#include "tools/cli/demo/ui_relay.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <cerrno>
#include <set>
#include <string>
#include <vector>

#include "lib/base/assert.h"
#include "lib/base/try.h"
#include "tools/cli/demo/process_tree.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kRelayedConnectionsLimit = 256;  // Further ones wait to be accepted.
constexpr std::size_t kRelayBufferBytes = std::size_t{64} * 1024;

struct FreezeNotice {
  int server = 0;
  bool is_frozen = false;
};

struct RelayEnd {
  UniqueFd socket;
  std::string received{};  // Not yet sent to the other end. Nothing more is read until it is.
  bool has_finished = false;

  bool wants_input() const { return received.empty() && !has_finished; }
  pollfd events(const RelayEnd& other) const {
    const int wanted = (wants_input() ? POLLIN : 0) | (other.received.empty() ? 0 : POLLOUT);
    return {wanted == 0 ? -1 : socket.get(), static_cast<short>(wanted), 0};
  }
};

struct RelayedConnection {
  int server_number = 0;
  RelayEnd client;
  RelayEnd server;
};

// Returns false if the connection is broken.
bool relay_bytes(RelayEnd& from, const RelayEnd& to) {
  if (from.wants_input()) {
    std::array<char, kRelayBufferBytes> buffer;
    const ssize_t size = ::recv(from.socket.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size < 0) return errno == EAGAIN;
    from.received.assign(buffer.data(), static_cast<std::size_t>(size));
    from.has_finished = size == 0;
    if (from.has_finished) ::shutdown(to.socket.get(), SHUT_WR);
  }
  if (from.received.empty()) return true;
  const ssize_t sent = ::send(to.socket.get(), from.received.data(), from.received.size(),
                              MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent < 0) return errno == EAGAIN;
  from.received.erase(0, static_cast<std::size_t>(sent));
  return true;
}

class RelayProcess {
 public:
  RelayProcess(const DemoPorts& ports, int listener, int control)
      : ports_(ports), listener_(listener), control_(control) {}

  void run() {
    for (;;) {
      const bool has_capacity = connections_.size() < kRelayedConnectionsLimit;
      std::vector<pollfd> events{{control_, POLLIN, 0}, {has_capacity ? listener_ : -1, POLLIN, 0}};
      for (const RelayedConnection& one : connections_)
        events.insert(events.end(), {one.client.events(one.server), one.server.events(one.client)});
      if (::poll(events.data(), events.size(), -1) < 0 && errno != EINTR) return;
      if (events[0].revents != 0) {
        if (!read_notice()) return;
      } else if (events[1].revents != 0) {
        accept_client();
      }
      for (RelayedConnection& one : connections_) {
        if (frozen_.contains(one.server_number) || !relay_bytes(one.client, one.server) ||
            !relay_bytes(one.server, one.client) || one.server.has_finished)
          one.client.socket.reset();
      }
      std::erase_if(connections_, [](const auto& one) { return !one.client.socket.is_open(); });
    }
  }

 private:
  bool read_notice() {
    FreezeNotice notice;
    if (::recv(control_, &notice, sizeof notice, 0) <= 0) return false;
    frozen_.erase(notice.server);
    if (notice.is_frozen) frozen_.insert(notice.server);
    return true;
  }

  // Without a running server, the client's connection is closed.
  void accept_client() {
    UniqueFd client(::accept(listener_, nullptr, nullptr));
    for (int i = 0; client.is_open() && i < DemoPorts::kServers; ++i) {
      const int number = (current_ + i) % DemoPorts::kServers;
      if (frozen_.contains(number)) continue;
      UniqueFd server = ports_.connect(ports_.http(number));
      if (!server.is_open()) continue;
      const int on = 1;
      for (const int socket : {client.get(), server.get()})
        ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
      current_ = number;
      connections_.push_back({number, {std::move(client)}, {std::move(server)}});
      return;
    }
  }

  const DemoPorts& ports_;
  int listener_;
  int control_;
  int current_ = 0;
  std::set<int> frozen_;
  std::vector<RelayedConnection> connections_;
};

}  // namespace

Result<std::unique_ptr<UiRelay>> UiRelay::start(const DemoPorts& ports) {
  DK_ASSIGN(const UniqueFd listener, ports.listen(ports.ui()));
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return fail_errno("cannot create a socket", errno);
  UniqueFd own(ends[0]);
  const UniqueFd other(ends[1]);
  const auto relay = [&] {
    ::prctl(PR_SET_NAME, "demo-ui");
    ::fcntl(listener.get(), F_SETFL, O_NONBLOCK);
    RelayProcess(ports, listener.get(), other.get()).run();
  };
  DK_ASSIGN(const pid_t helper, fork_helper({listener.get(), other.get()}, relay));
  return std::unique_ptr<UiRelay>(new UiRelay(helper, std::move(own)));
}

UiRelay::~UiRelay() {
  socket_.reset();
  ::waitpid(helper_, nullptr, 0);
}

void UiRelay::set_frozen(int server, bool is_frozen) const {
  DK_ASSERT(server >= 0 && server < DemoPorts::kServers);
  const FreezeNotice notice{server, is_frozen};
  ::send(socket_.get(), &notice, sizeof notice, MSG_NOSIGNAL);
}

}  // namespace dkron::cli
