#include "lib/net/port.h"

#include <sys/socket.h>

#include <cerrno>
#include <map>

#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/net/listener.h"
#include "lib/net/log_limit.h"
#include "lib/net/tls/tls_stream.h"

namespace dkron::net {
namespace {

class SharedPort final : public Port {
 public:
  SharedPort(Loop& loop, Options options, Handlers handlers)
      : loop_(loop),
        options_(std::move(options)),
        handlers_(std::move(handlers)),
        room_timer_(loop.make_timer()) {}

  Result<void> open() {
    auto listener = Listener::open(
        loop_, {options_.host, options_.port}, "port",
        [this](UniqueFd fd, std::string peer) { on_connection(std::move(fd), std::move(peer)); });
    if (!listener) return fail(listener.error());
    listener_ = std::move(*listener);
    return {};
  }

  std::uint16_t port() const override { return listener_->port(); }

 private:
  // A connection whose first byte is not known yet.
  struct Pending {
    PeerIdentity peer;
    Duration accepted_at{0};
    UniqueFd connection;  // Its plain side; not open until the handshake is done.
    std::unique_ptr<TlsHandshake> handshake;
    std::unique_ptr<Loop::Watch> watch;
    std::unique_ptr<Timer> timer;
  };

  void on_connection(UniqueFd fd, std::string peer) {
    const std::uint64_t id = ++last_id_;
    Pending& pending = pending_[id];
    pending.peer.address = std::move(peer);
    pending.accepted_at = system_clock().steady();
    pending.timer = loop_.make_timer();
    pending.timer->start(options_.first_byte_limit, [this, id] {
      log::debug("port: Connection sent no data", {{"peer", pending_.at(id).peer.address}});
      drop(id);
    });
    if (pending_.size() > kPendingLimit) make_room();
    if (options_.tls == nullptr) {
      pending.connection = std::move(fd);
      await_first_byte(id);
      return;
    }
    const bool asks = options_.asks_for_certificates || options_.tls->has_role();
    pending.handshake =
        start_tls(loop_, *options_.tls, std::move(fd), {true, "h2", {}, asks, options_.enrollment},
                  [this, id](Result<UniqueFd> plain) { on_handshake(id, std::move(plain)); });
  }

  void on_handshake(std::uint64_t id, Result<UniqueFd> plain) {
    Pending& pending = pending_.at(id);
    if (plain) {
      if (auto known = pending.handshake->identify(&pending.peer); !known)
        plain = fail(known.error());
    }
    if (!plain) {
      const std::string& address = pending.peer.address;
      const std::string host = address.substr(0, address.rfind(':'));
      if (!plain.error().message.empty() && log_limit_.admits(host + plain.error().message)) {
        log::warning("port: Rejected connection", {{"peer", address}, {"error", plain.error()}});
      }
      drop(id);
      return;
    }
    pending.connection = std::move(*plain);
    await_first_byte(id);
  }

  void await_first_byte(std::uint64_t id) {
    Pending& pending = pending_.at(id);
    pending.watch =
        loop_.watch_readable(pending.connection.get(), [this, id] { on_first_byte(id); });
  }

  void on_first_byte(std::uint64_t id) {
    Pending& pending = pending_.at(id);
    pending.watch = nullptr;
    char byte = 0;
    const ssize_t size = ::recv(pending.connection.get(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) {
      await_first_byte(id);
      return;
    }
    if (size <= 0) {  // A probe.
      drop(id);
      return;
    }
    const Handler& handler = byte == 'D' ? handlers_.raft : handlers_.grpc;
    UniqueFd connection = std::move(pending.connection);
    PeerIdentity peer = std::move(pending.peer);
    drop(id);
    if (!peer.enrolling.empty())
      return handlers_.enrollment(std::move(connection), std::move(peer));
    if ((byte == 'P' || byte == 'D') && handler != nullptr) {
      handler(std::move(connection), std::move(peer));
      return;
    }
    log::debug("port: No handler for the connection's protocol",
               {{"peer", peer.address},
                {"first_byte", static_cast<int>(static_cast<unsigned char>(byte))}});
  }

  void drop(std::uint64_t id) {
    pending_.erase(id);
    if (pending_.size() <= kPendingLimit) listener_->resume();
  }

  // Whoever means it speaks at once, so the oldest is the one that does not. Handshakes take their
  // time, the more of them the longer: each gets half of its own while others wait to be accepted.
  void make_room() {
    if (pending_.size() <= kPendingLimit) return;
    const Duration age = system_clock().steady() - pending_.begin()->second.accepted_at;
    const Duration least = options_.first_byte_limit / 2;
    if (options_.tls == nullptr || age >= least) return drop_oldest();
    listener_->pause();
    room_timer_->start(least - age, [this] { make_room(); });
  }

  void drop_oldest() {
    const auto oldest = pending_.begin();
    if (log_limit_.admits("silent")) {
      log::warning("port: Too many connections have sent no data; closing the oldest",
                   {{"limit", kPendingLimit}, {"peer", oldest->second.peer.address}});
    }
    drop(oldest->first);
  }

  Loop& loop_;
  const Options options_;
  const Handlers handlers_;
  std::unique_ptr<Listener> listener_;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, Pending> pending_;  // The oldest first.
  std::unique_ptr<Timer> room_timer_;
  LogLimit log_limit_;
};

}  // namespace

Result<std::unique_ptr<Port>> Port::listen(Loop& loop, Options options, Handlers handlers) {
  auto port = std::make_unique<SharedPort>(loop, std::move(options), std::move(handlers));
  if (auto opened = port->open(); !opened) return fail(opened.error());
  return port;
}

}  // namespace dkron::net
