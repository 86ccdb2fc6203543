// DecisionCache: what one principal may do with the jobs that it has recently asked about.
//
// Only a principal with large policies has one, so that the events of a job, and the several checks
// of one request, match its name against the policies once. Thread-safe.
#pragma once

#include <cstddef>
#include <mutex>
#include <string>
#include <unordered_map>
#include <utility>

namespace dkron::auth {

class DecisionCache {
 public:
  // When the keys exceed it, the cache starts again empty.
  static constexpr std::size_t kLimitBytes = std::size_t{256} * 1024;

  template <class Decide>
  bool find_or_decide(std::string key, Decide decide) {
    std::unique_lock lock(mutex_);
    if (const auto found = decisions_.find(key); found != decisions_.end()) return found->second;
    lock.unlock();  // The main loop must not wait for a worker's decision.
    const bool is_allowed = decide();
    lock.lock();
    if (size_bytes_ > kLimitBytes) {
      decisions_.clear();
      size_bytes_ = 0;
    }
    size_bytes_ += key.size();
    decisions_.emplace(std::move(key), is_allowed);
    return is_allowed;
  }

 private:
  std::mutex mutex_;  // Guards the other members.
  std::unordered_map<std::string, bool> decisions_;
  std::size_t size_bytes_ = 0;
};

}  // namespace dkron::auth
