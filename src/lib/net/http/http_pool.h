// ConnectionPool: HTTP connections that stay open for the next request to the same server.
//
// libcurl keeps its own pool opaque: it closes an idle connection only in whole seconds, and only
// while it has other work. So each Connection here is a libcurl handle with a connection cache of
// its own, and this class decides when it is reused or closed. For net/ only. One thread.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <string>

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

  // Carries one exchange at a time. It connects when it is first used.
  class Connection {
   public:
    Connection(std::string key, Duration now);
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    void* handle() const { return easy_; }  // A CURL*.
    // Call it when a transfer has ended, before the handle leaves its multi handle.
    void note_socket();
    // The handle stays usable, but keeps no connection and does not return to the pool.
    void disconnect();

   private:
    friend ConnectionPool;
    const std::string key_;
    void* share_;
    void* const easy_;
    const Duration retire_at_;
    int socket_ = -1;  // Owned by libcurl. -1: it has closed the connection.
    bool was_reused_ = false;
    Duration reusable_at_{0};
    Duration idle_until_{0};
  };

  // The most recently used connection with the request's origin and TLS settings, or a new one.
  // Null if the request needs a connection to itself, which a Connection header asks for.
  std::unique_ptr<Connection> take(const FetchOptions& request, Duration now);
  // After a successful exchange, with the headers of its response.
  void give_back(std::unique_ptr<Connection> connection, const Headers& response, Duration now);

  // Call it at next_expiry(), which is Duration::max() while the pool is empty.
  void close_expired(Duration now);
  Duration next_expiry() const { return next_expiry_; }
  // Closes idle connections until at most `count` are left.
  void shrink_to(std::size_t count);

 private:
  using Idle = std::deque<std::unique_ptr<Connection>>;  // The most recently used is last.

  std::unique_ptr<Connection> take_idle(const std::string& key, Duration now);

  std::map<std::string, Idle> idle_;  // By key. None is empty.
  std::size_t size_ = 0;
  Duration next_expiry_ = Duration::max();
};

}  // namespace dkron::net
