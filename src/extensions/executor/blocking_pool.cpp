#include "extensions/executor/blocking_pool.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace dkron::executor {

std::unique_ptr<BlockingConnection> ConnectionPool::take(const std::string& destination,
                                                         milliseconds time_left) {
  std::unique_lock lock(mutex_);
  const auto found = std::ranges::find(idle_, destination, &Idle::destination);
  if (found == idle_.end()) return nullptr;
  Idle idle = std::move(*found);
  idle_.erase(found);
  lock.unlock();
  if (!idle.connection->is_open()) return nullptr;
  // A firewall or a reboot drops a connection silently. That must be found before the work is sent,
  // because afterwards it cannot be repeated safely. Most of the time is kept for a new connection.
  if (std::chrono::steady_clock::now() - idle.since >= limits_.probe_after &&
      !idle.connection->responds(std::clamp(time_left / 4, milliseconds(1), kProbeLimit))) {
    return nullptr;
  }
  return std::move(idle.connection);
}

void ConnectionPool::put(const std::string& destination,
                         std::unique_ptr<BlockingConnection> connection) {
  std::list<Idle> closing;  // Destroyed after the lock is released.
  const std::lock_guard lock(mutex_);
  idle_.push_front({destination, std::move(connection), std::chrono::steady_clock::now()});
  if (idle_.size() > limits_.idle_connections)
    closing.splice(closing.end(), idle_, std::prev(idle_.end()));
}

void ConnectionPool::close_idle_for(Duration time) {
  std::list<Idle> closing;  // Destroyed after the lock is released.
  const std::lock_guard lock(mutex_);
  const auto limit = std::chrono::steady_clock::now() - time;
  while (!idle_.empty() && idle_.back().since <= limit)
    closing.splice(closing.end(), idle_, std::prev(idle_.end()));
}

bool ConnectionPool::is_empty() const {
  const std::lock_guard lock(mutex_);
  return idle_.empty();
}

}  // namespace dkron::executor
