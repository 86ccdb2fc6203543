// RowCache: the rows that every launch and result reads, in memory.
//
// A lookup in RocksDB takes several microseconds even when its blocks are cached, and a run needs
// about ten. The cache holds only job definitions, job states, runs in progress, statistics and the
// rows of the cluster. It also remembers that such a row does not exist. Raft thread only.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/bounded_cache.h"
#include "storage/store/overlay.h"
#include "storage/store/store.h"

namespace dkron::store {

class RowCache final : public Reader {
 public:
  static constexpr std::size_t kDefaultCapacityBytes = std::size_t{48} << 20;
  static constexpr std::size_t kRowLimitBytes = 4096;

  explicit RowCache(const Reader& base, std::size_t capacity_bytes = kDefaultCapacityBytes)
      : base_(base), rows_(capacity_bytes) {}

  Result<std::optional<std::string>> get(std::string_view key) const override;
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    return base_.scan(from, to, visit);
  }

  // Call it with every batch that was written to the base.
  void apply(const Overlay::Changes& changes);
  std::size_t size_bytes() const { return rows_.size_bytes(); }

 private:
  void put(std::string_view key, const Overlay::Change& value) const;

  const Reader& base_;
  mutable BoundedCache<std::string, Overlay::Change, std::string_view> rows_;
};

}  // namespace dkron::store
