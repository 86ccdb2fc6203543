// Fetcher: many HTTP exchanges at once, each as http_fetch does it.
//
// The one of make_fetcher() has a single thread (`http`) with libcurl's multi interface, so a
// request that waits for its server costs a connection and no thread. Exchanges share looked up
// addresses for some seconds, CA certificates and TLS sessions (net/client_trust.h), and
// connections (net/http_pool.h). Most requests are DirectTransfers, for which libcurl only
// connects. No request is ever sent twice. Methods are thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "lib/net/http/http_client.h"

namespace dkron::net {

class Fetcher {
 public:
  // Exchanges in progress, but never more than half of the files that this process may open.
  static constexpr std::size_t kOpenLimit = 8'192;
  // On the fetcher's thread, which it must not block.
  using Done = std::function<void(Result<FetchResult>)>;

  virtual ~Fetcher() = default;
  // Calls `done` once, unless the Fetcher is stopped before. `id` is the caller's, for cancel().
  virtual void fetch(std::uint64_t id, FetchOptions options, Done done) = 0;
  // The exchange ends with Canceled at once. Nothing happens when it is over or was not begun.
  virtual void cancel(std::uint64_t id) = 0;
  // Breaks off all exchanges and drops them with their `done`; from then on nothing is fetched.
  virtual void stop() = 0;
  // From a callback of this fetcher, runs `task` after the other callbacks that are ready, so that
  // they can share one wakeup of another thread. From anywhere else, runs it at once.
  virtual void defer(const std::function<void()>& task) { task(); }
};

// Beyond `open_limit`, up to `queue_limit` exchanges wait. Further ones fail with Overloaded.
std::unique_ptr<Fetcher> make_fetcher(std::size_t open_limit = Fetcher::kOpenLimit,
                                      std::size_t queue_limit = 0);

}  // namespace dkron::net
