// EditLog: the jobs that were most recently created, edited or deleted, for caches of definitions.
//
// It keeps nothing until it is first read. A part of JobIndex, used under its lock.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "lib/base/assert.h"

namespace dkron::state {

class EditLog {
 public:
  static constexpr std::size_t kLimit = 65'536;

  struct Edits {
    std::uint64_t position = 0;                      // For the next read. Never 0.
    std::optional<std::vector<std::uint64_t>> uids;  // Distinct. Nullopt: any job may have changed.
  };

  void add(std::uint64_t uid) {
    if (!ring_.empty()) ring_[position_++ % kLimit] = uid;
  }
  void add_all() { position_ += kLimit + 1; }

  Edits read_since(std::uint64_t position) {
    DK_ASSERT(position <= position_);
    ring_.resize(kLimit);
    if (position_ - position > kLimit) return {position_, std::nullopt};
    std::vector<std::uint64_t> uids;
    for (; position < position_; ++position) uids.push_back(ring_[position % kLimit]);
    std::ranges::sort(uids);
    uids.erase(std::unique(uids.begin(), uids.end()), uids.end());
    return {position_, std::move(uids)};
  }

 private:
  std::vector<std::uint64_t> ring_;
  std::uint64_t position_ = kLimit + 1;
};

}  // namespace dkron::state
