// BoundedCache: a map of limited size, for keys that are used in cycles. One thread.
//
// When more jobs run in turn than a cache holds, LRU drops each entry just before its next use. So
// the older half of the entries stays, and only the newer half is a queue: an entry that a launch
// added is still there for the result. Some entries of any age are dropped now and then, so that
// the older half follows a changing workload.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <deque>

#include "lib/base/assert.h"

namespace dkron {

template <std::integral Key, class Value>
class BoundedCache {
 public:
  explicit BoundedCache(std::size_t capacity_bytes) : capacity_bytes_(capacity_bytes) {}

  // Null if there is none. Valid until the cache changes.
  const Value* find(Key key) const {
    const auto found = entries_.find(key);
    return found == entries_.end() ? nullptr : &found->second.value;
  }

  void put(Key key, const Value& value, std::size_t size_bytes) {
    update(key, size_bytes, [&value](Value& stored) { stored = value; });
  }

  // Calls `assign(Value&)` with the key's value, which is default-constructed if the key is new.
  template <class Assign>
  void update(Key key, std::size_t size_bytes, Assign assign) {
    DK_ASSERT(size_bytes <= UINT32_MAX);
    const auto [found, is_new] = entries_.try_emplace(key);
    if (is_new && size_bytes_ > capacity_bytes_ / 2) newest_.push_back(key);
    size_bytes_ += size_bytes - found->second.size_bytes;
    assign(found->second.value);
    found->second.size_bytes = static_cast<std::uint32_t>(size_bytes);
    while (size_bytes_ > capacity_bytes_) evict();
    while (newest_.size() > entries_.size() / 2) newest_.pop_front();
  }

  void erase(Key key) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) return;
    size_bytes_ -= found->second.size_bytes;
    entries_.erase(found);
  }

  void clear() { *this = BoundedCache(capacity_bytes_); }
  // A smaller capacity takes effect with the next update.
  void set_capacity(std::size_t bytes) { capacity_bytes_ = bytes; }
  std::size_t size_bytes() const { return size_bytes_; }

 private:
  static constexpr std::size_t kSweepStride = 32;

  struct Entry {
    [[no_unique_address]] Value value{};
    std::uint32_t size_bytes = 0;
  };

  void evict() {
    if (newest_.size() <= entries_.size() / 4 || ++evictions_ > entries_.size()) return sweep();
    erase(newest_.front());
    newest_.pop_front();
  }

  void sweep() {
    evictions_ = 0;
    std::size_t position = ++sweeps_;
    erase_if(entries_, [&](const auto& entry) {
      if (position++ % kSweepStride != 0) return false;
      size_bytes_ -= entry.second.size_bytes;
      return true;
    });
  }

  std::size_t capacity_bytes_;
  boost::unordered_flat_map<Key, Entry> entries_;
  std::deque<Key> newest_;  // Oldest first. Can have erased keys.
  std::size_t size_bytes_ = 0;
  std::size_t evictions_ = 0;  // Since the last sweep.
  std::size_t sweeps_ = 0;
};

}  // namespace dkron
