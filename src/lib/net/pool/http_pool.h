// ConnectionPool: HTTP connections that stay open for the next request to the same server.
//
// libcurl keeps its own pool opaque: it closes an idle connection only in whole seconds, and only
// while it has other work. So each Connection here is a libcurl handle with a connection cache of
// its own, and this class decides when it is reused or closed. For net/ only. One thread.
//
// A connection stays idle for as long as its IdleLimit says. Beyond kIdleTimeout, one fewer stay
// than the server has been seen to serve at once, so that other clients find room. And while a new
// connection gets no response, idle ones are closed, because they may hold the server's last slot.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <string>

#include "lib/base/time.h"
#include "lib/net/http/http_client.h"
#include "lib/net/pool/connection_lease.h"
#include "lib/net/pool/idle_limit.h"

namespace dkron::net {

class ConnectionPool {
 public:
  static constexpr Duration kIdleTimeout = IdleLimit::kShortest - IdleLimit::kMargin;
  // Some servers close after each response without announcing it. So a new connection is reused
  // only once it has stayed open for this long, unless the server has promised to keep it.
  static constexpr Duration kProbation = milliseconds(25);
  static constexpr Duration kLifetime = ConnectionLease::kLifetime;
  // For how many servers without connections the pool remembers what it has learned.
  static constexpr std::size_t kRememberedServers = 1'024;
  // Before an idle connection makes room for a new one. It doubles with each further one.
  static constexpr Duration kPatience = milliseconds(20);
  // The same if the server has served that many before, or for one that is kept beyond
  // kIdleTimeout.
  static constexpr Duration kLongPatience = seconds(1);

  // If this many new connections in a row were served only after an idle one had made room, the
  // server is full, and there is no patience. That is checked again after kFullFor of them.
  static constexpr std::uint64_t kFullAfter = 8;
  static constexpr std::uint64_t kFullFor = 64;

  // Whether a connection is for libcurl's transfers or for DirectTransfers.
  enum class Use : std::uint8_t { Curl, Direct };
  // For a request: an idle connection, so many busy ones that one may soon be free, or neither.
  static constexpr std::size_t kBusyConnections = 8;
  enum class Supply : std::uint8_t { None, Busy, Idle };

  // Carries one exchange at a time. It connects when it is first used.
  class Connection {
   public:
    Connection(std::shared_ptr<const std::string> key, Duration now);
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    void* handle() const { return easy_; }  // A CURL*.
    int socket() const { return socket_; }
    bool has_tls() const { return key_->starts_with("https:"); }
    bool was_reused() const { return was_reused_; }
    const std::string& host_header();
    // Call it when a transfer has ended, before the handle leaves its multi handle.
    void note_socket();
    // The handle stays usable, but keeps no connection and does not return to the pool.
    void disconnect();

   private:
    friend ConnectionPool;
    bool is_closing() const;

    const std::shared_ptr<const std::string> key_;
    std::string host_header_;
    void* share_;
    void* const easy_;
    const Duration opened_at_;
    std::string address_;  // Of its peer, if that is the server itself.
    int socket_ = -1;      // Owned by libcurl. -1: it has closed the connection.
    bool was_reused_ = false;
    std::shared_ptr<const bool> served_;  // Its server's, once it has had a response.
    Duration reusable_at_{0};
    Duration idle_since_{0};
    Duration idle_until_{0};
    Duration idled_for_{0};  // Before its present request.
  };

  // Which connections can carry a request: those with its origin, its TLS settings and that use.
  struct Target {
    explicit Target(const FetchOptions& request, Use wanted = Use::Curl);

    Use use;
    // Empty if the request needs a connection to itself, which a Connection header asks for.
    std::string key;
  };

  // The most recently used connection, or a new one. Null if the target has no key.
  std::unique_ptr<Connection> take(const Target& target, Duration now);
  Supply supply_for(const Target& target, Duration now);
  // After a successful exchange, with the headers of its response.
  void give_back(std::unique_ptr<Connection> connection, const Headers& response, Duration now);
  // The server has closed the connection without a response.
  void note_dropped(const Connection& connection, Duration now);

  // Around the first exchange on any new connection, whether or not it comes from the pool.
  void begin_waiting(const std::string& origin, Duration now);
  void end_waiting(const std::string& origin, Duration now);

  std::size_t size() const { return size_; }
  // Call it at next_expiry(), which is Duration::max() while the pool is empty.
  void close_expired(Duration now);
  Duration next_expiry() const { return next_expiry_; }
  // Closes idle connections until at most `count` are left.
  void shrink_to(std::size_t count);

 private:
  using Idle = std::deque<std::unique_ptr<Connection>>;  // The most recently used is last.

  struct Server {
    // Its connections share the key, which so counts them, whether they are here or in use.
    std::shared_ptr<const std::string> key;
    // The same for those that have had a response.
    std::shared_ptr<const bool> served = std::make_shared<const bool>();
    Idle idle;
    IdleLimit limit;
    ConnectionLease lease;
    Use use = Use::Curl;
    std::size_t served_at_once = 0;
    std::optional<Duration> dropped_since;  // Of the latest idle connection that was given up.
    Duration used_at{0};

    Duration end_of(const Connection& one) const {
      return lease.end_of(one.address_, one.opened_at_);
    }
    std::size_t connections() const { return static_cast<std::size_t>(key.use_count()) - 1; }
    std::size_t served_now() const { return static_cast<std::size_t>(served.use_count()) - 1; }
  };
  using Servers = std::map<std::string, Server>;  // By key.

  struct Waiting {
    std::size_t count = 0;
    Duration since{0};  // Or since the latest of them has ended.
    Duration patience{0};
    Duration ends_at{0};                  // Of the patience.
    bool has_made_room = false;           // Since the latest of them has ended.
    std::uint64_t served_after_room = 0;  // How many in a row have ended only after that.
  };

  static Idle::iterator find_reusable(Server& server, Duration now);
  void close_idle(Server& server, Duration now);
  std::ranges::subrange<Servers::iterator> servers_of(const std::string& origin);
  void renew_patience(const std::string& origin, Duration now, Waiting* waiting);
  void make_room(Duration now);

  Servers servers_;
  std::map<std::string, Waiting, std::less<>> waiting_;  // By origin.
  std::size_t size_ = 0;
  Duration next_sweep_ = Duration::max();
  Duration next_expiry_ = Duration::max();  // That, or the end of a patience.
};

}  // namespace dkron::net
