// ConnectionPool: HTTP connections that stay open for the next request to the same server.
//
// libcurl keeps its own pool opaque: it closes an idle connection only in whole seconds, and only
// while it has other work. So each Connection here is a libcurl handle with a connection cache of
// its own, and this class decides when it is reused or closed. For net/ only. One thread.
//
// It also decides how many connections are opened early, ahead of their requests: one fewer than
// the server has been seen to serve and keep open at once. So a server that no request has reached,
// or that serves one connection at a time, gets none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/time.h"
#include "lib/net/http/http_client.h"

namespace dkron::net {

class ConnectionPool {
 public:
  // A request fails if the server closes the connection while the request is on its way, because
  // it is never resent. Servers close idle connections after whole seconds, so stay below one.
  static constexpr Duration kIdleTimeout = milliseconds(750);
  // Some servers close after each response without announcing it. So a new connection is reused
  // only once it has stayed open for this long, unless the server has promised to keep it.
  static constexpr Duration kProbation = milliseconds(25);
  // A busy connection is replaced after this time, so that DNS and trust changes take effect.
  static constexpr Duration kLifetime = seconds(30);
  // An early connection is closed this long after its request was due.
  static constexpr Duration kEarlyGrace = milliseconds(250);
  static constexpr std::size_t kEarlyLimitPerServer = 128;
  // How long, and for how many servers, the pool remembers what they served at once.
  static constexpr Duration kServerMemory = hours(25);
  static constexpr std::size_t kRememberedServers = 1'024;
  // A server that closes an early connection gets no other for this long.
  static constexpr Duration kEarlyBackoff = minutes(10);
  // A failure to connect can be a moment of overload on either side, so this backoff is short. It
  // doubles up to kEarlyBackoff, and starts again after that long without a failure.
  static constexpr Duration kFirstEarlyBackoff = seconds(2);

  // Whether a connection is for libcurl's transfers or for DirectTransfers.
  enum class Use : std::uint8_t { Curl, Direct };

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
    const Duration retire_at_;
    int socket_ = -1;  // Owned by libcurl. -1: it has closed the connection.
    bool was_reused_ = false;
    bool is_early_ = false;  // It has not carried a request yet.
    Duration reusable_at_{0};
    Duration idle_until_{0};
  };

  // A connection with the request's origin and TLS settings: the oldest early one, or else the most
  // recently used, or a new one.
  // Null if the request needs a connection to itself, which a Connection header asks for.
  std::unique_ptr<Connection> take(const FetchOptions& request, Duration now, Use use = Use::Curl);
  // After a successful exchange, with the headers of its response.
  void give_back(std::unique_ptr<Connection> connection, const Headers& response, Duration now);

  // The connections to open for `count` more direct requests at `due`, at most `limit`.
  std::vector<std::unique_ptr<Connection>> plan_early(const FetchOptions& request,
                                                      std::size_t count, Duration due, Duration now,
                                                      std::size_t limit);
  // One of those, whether or not it could connect.
  void add_early(std::unique_ptr<Connection> connection, Duration now);
  // The connection's server has not kept it open after a response.
  void note_closed(const Connection& connection);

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
    Idle idle;
    Idle early;
    std::size_t served_at_once = 0;
    Duration forget_at{0};
    Duration no_early_until{0};
    Duration backoff = kFirstEarlyBackoff;
    std::size_t expected = 0;  // Requests that are due until `expected_until`.
    Duration expected_until{0};

    std::size_t connections() const { return static_cast<std::size_t>(key.use_count()) - 1; }
  };

  std::unique_ptr<Connection> take_idle(Server& server, Duration now);
  // Closes the idle connections that expire by `until`.
  void close_idle(Server& server, Duration until, Duration now);

  std::map<std::string, Server> servers_;  // By key.
  std::size_t size_ = 0;
  Duration next_expiry_ = Duration::max();
};

}  // namespace dkron::net
