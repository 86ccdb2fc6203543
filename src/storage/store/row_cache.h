// RowCache: the rows that every launch and result reads, in memory.
//
// A lookup in RocksDB takes several microseconds even when its blocks are cached, and a run needs
// about ten. The cache holds only job definitions, job states, runs in progress, statistics and the
// rows of the cluster. It also remembers that such a row does not exist. Raft thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "lib/base/eviction_cursor.h"
#include "storage/store/overlay.h"
#include "storage/store/store.h"

namespace dkron::store {

class RowCache final : public Reader {
 public:
  static constexpr std::size_t kDefaultCapacityBytes = std::size_t{16} << 20;
  static constexpr std::size_t kRowLimitBytes = 4096;

  explicit RowCache(const Reader& base, std::size_t capacity_bytes = kDefaultCapacityBytes)
      : base_(base), capacity_bytes_(capacity_bytes) {}

  Result<std::optional<std::string>> get(std::string_view key) const override;
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    return base_.scan(from, to, visit);
  }

  // Call it with every batch that was written to the base.
  void apply(const Overlay::Changes& changes);
  std::size_t size_bytes() const { return size_bytes_; }

 private:
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view key) const {
      return std::hash<std::string_view>()(key);
    }
  };
  using Rows = std::unordered_map<std::string, Overlay::Change, Hash, std::equal_to<>>;

  void insert(std::string_view key, const Overlay::Change& value) const;
  void evict() const;
  void erase(Rows::iterator row) const;

  const Reader& base_;
  const std::size_t capacity_bytes_;
  mutable Rows rows_;
  mutable std::size_t size_bytes_ = 0;
  mutable EvictionCursor victims_;
};

}  // namespace dkron::store
