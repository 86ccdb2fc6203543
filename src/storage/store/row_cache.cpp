#include "storage/store/row_cache.h"

#include "storage/store/generations.h"

namespace dkron::store {
namespace {

// The map's node and bucket.
constexpr std::size_t kCachedRowOverheadBytes = 112;
// The first letters of the keys (keys.h): statistics, runs, definitions, cluster rows and states.
constexpr std::string_view kCachedKinds = "dgjms";

bool is_cached_kind(std::string_view key) {
  const std::string_view plain = without_generation(key);
  return plain.size() >= 2 && kCachedKinds.find(plain[0]) != std::string_view::npos;
}

std::size_t cached_size(std::string_view key, const Overlay::Change& value) {
  return kCachedRowOverheadBytes + key.size() + (value ? value->size() : 0);
}

}  // namespace

Result<std::optional<std::string>> RowCache::get(std::string_view key) const {
  if (!is_cached_kind(key)) return base_.get(key);
  if (const auto found = rows_.find(key); found != rows_.end()) return found->second;
  auto row = base_.get(key);
  if (row) insert(key, *row);
  evict();
  return row;
}

void RowCache::apply(const Overlay::Changes& changes) {
  for (const auto& [key, value] : changes) {
    if (!is_cached_kind(key)) continue;
    const auto found = rows_.find(key);
    if (found == rows_.end()) {
      if (value) insert(key, value);
    } else if (value && cached_size(key, value) <= kRowLimitBytes) {
      size_bytes_ += cached_size(key, value) - cached_size(key, found->second);
      found->second = value;
    } else {
      erase(found);
    }
  }
  evict();
}

void RowCache::insert(std::string_view key, const Overlay::Change& value) const {
  const std::size_t size = cached_size(key, value);
  if (size > kRowLimitBytes) return;
  rows_.emplace(key, value);
  size_bytes_ += size;
}

void RowCache::evict() const {
  while (size_bytes_ > capacity_bytes_) erase(victims_.next(rows_));
}

void RowCache::erase(Rows::iterator row) const {
  size_bytes_ -= cached_size(row->first, row->second);
  rows_.erase(row);
}

}  // namespace dkron::store
