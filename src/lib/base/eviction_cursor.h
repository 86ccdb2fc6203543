// EvictionCursor: chooses the entries that a full cache drops, in the order of their hashes.
//
// When more jobs run in turn than a cache holds, LRU drops each entry just before its next use.
// This order keeps some of them.
#pragma once

#include <cstddef>

namespace dkron {

class EvictionCursor {
 public:
  // `map` is a std::unordered_map that is not empty.
  template <class Map>
  typename Map::iterator next(Map& map) {
    do {
      bucket_ = (bucket_ + 1) % map.bucket_count();
    } while (map.begin(bucket_) == map.end(bucket_));
    return map.find(map.begin(bucket_)->first);
  }

 private:
  std::size_t bucket_ = 0;
};

}  // namespace dkron
