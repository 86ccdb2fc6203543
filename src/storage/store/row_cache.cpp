#include "storage/store/row_cache.h"

#include "storage/store/generations.h"

namespace dkron::store {
namespace {

// The map's slot, and its share of the free ones.
constexpr std::size_t kCachedRowOverheadBytes = 112;
// The first letters of the keys (keys.h): statistics, runs, definitions, cluster rows and states.
constexpr std::string_view kCachedKinds = "dgjms";

bool is_cached_kind(std::string_view key) {
  const std::string_view plain = without_generation(key);
  return plain.size() >= 2 && kCachedKinds.find(plain[0]) != std::string_view::npos;
}

}  // namespace

Result<std::optional<std::string>> RowCache::get(std::string_view key) const {
  if (!is_cached_kind(key)) return base_.get(key);
  if (const auto* cached = rows_.find(key)) return *cached;
  auto row = base_.get(key);
  if (row) put(key, *row);
  return row;
}

void RowCache::apply(const Overlay::Changes& changes) {
  for (const auto& [key, value] : changes) {
    if (!is_cached_kind(key)) continue;
    value ? put(key, value) : rows_.erase(key);
  }
}

void RowCache::put(std::string_view key, const Overlay::Change& value) const {
  const std::size_t size = kCachedRowOverheadBytes + key.size() + (value ? value->size() : 0);
  size <= kRowLimitBytes ? rows_.put(key, value, size) : rows_.erase(key);
}

}  // namespace dkron::store
