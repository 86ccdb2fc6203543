// ConnectionPool: the idle connections of one blocking executor.
//
// Thread-safe. Everything but is_empty() may close or probe a connection, and so may block.
#pragma once

#include <chrono>
#include <list>
#include <memory>
#include <mutex>
#include <string>

#include "extensions/executor/blocking.h"

namespace dkron::executor {

class ConnectionPool {
 public:
  static constexpr milliseconds kProbeLimit{1000};

  explicit ConnectionPool(const BlockingLimits& limits) : limits_(limits) {}

  // The most recently used connection to `destination`. Null if there is none or it is stale.
  std::unique_ptr<BlockingConnection> take(const std::string& destination, milliseconds time_left);
  void put(const std::string& destination, std::unique_ptr<BlockingConnection> connection);
  void close_idle_for(Duration time);
  bool is_empty() const;

 private:
  struct Idle {
    std::string destination;
    std::unique_ptr<BlockingConnection> connection;
    std::chrono::steady_clock::time_point since;
  };

  BlockingLimits limits_;
  mutable std::mutex mutex_;
  std::list<Idle> idle_;  // The most recent first.
};

}  // namespace dkron::executor
