#include "storage/store/row_cache.h"

#include <bitset>

#include "lib/base/assert.h"
#include "lib/base/checksum.h"
#include "storage/store/generations.h"

namespace dkron::store {
namespace {

// The map's slot, and its share of the free ones.
constexpr std::size_t kCachedRowOverheadBytes = 48;

bool is_job_kind(std::size_t kind) {
  return kind < 2;
}

// In steps, so that most changes of a row keep its allocation.
std::size_t allocated_size(std::size_t bytes) {
  return (bytes + 31) / 32 * 32;
}

}  // namespace

void RowCache::Row::assign(std::string_view key, const Overlay::Change& value) {
  const std::string_view text = value ? std::string_view(*value) : std::string_view();
  const std::size_t size = allocated_size(key.size() + text.size());
  DK_ASSERT(!key.empty() && size <= kRowLimitBytes);
  if (size != allocated_size(std::size_t{key_size_} + value_size_))
    bytes_ = std::make_unique_for_overwrite<char[]>(size);
  key.copy(bytes_.get(), key.size());
  text.copy(bytes_.get() + key.size(), text.size());
  key_size_ = static_cast<std::uint16_t>(key.size());
  value_size_ = text.size() % kRowLimitBytes;
  exists_ = value.has_value();
}

Overlay::Change RowCache::Row::value() const {
  if (!exists_) return std::nullopt;
  return Overlay::Change(std::in_place, bytes_.get() + key_size_, std::size_t{value_size_});
}

void RowCache::Shard::put(std::size_t hash, std::string_view key, const Overlay::Change& value) {
  const std::size_t size = allocated_size(key.size() + (value ? value->size() : 0));
  if (size > kRowLimitBytes) return rows.erase(hash);
  rows.update(hash, kCachedRowOverheadBytes + size, [&](Row& row) { row.assign(key, value); });
}

RowCache::RowCache(std::size_t job_bytes, std::size_t other_bytes) {
  set_job_capacity(job_bytes);
  shards_.back().rows.set_capacity(other_bytes);
}

std::size_t RowCache::kind_of(std::string_view key) {
  const std::string_view plain = without_generation(key);
  return plain.size() >= 2 ? kKinds.find(plain[0]) : kKinds.npos;
}

RowCache::Shard& RowCache::shard_of(std::size_t kind, std::size_t hash) {
  DK_ASSERT(kind < kKinds.size());
  return shards_[is_job_kind(kind) ? hash % kJobShards : kJobShards];
}

Result<std::optional<std::string>> RowCache::get(std::string_view key, const Read& read) {
  const std::size_t kind = kind_of(key);
  if (kind == kKinds.npos) return read();
  const std::uint64_t version = versions_[kind];
  if (version % 2 == 1) return read();
  const std::size_t hash = checksum64(key);
  Shard& shard = shard_of(kind, hash);
  std::unique_lock lock(shard.mutex);
  if (const Row* row = shard.rows.find(hash); row != nullptr && row->key() == key)
    return row->value();
  lock.unlock();
  auto value = read();
  // A job that does not exist is usually about to be created.
  if (!value || (!*value && is_job_kind(kind))) return value;
  lock.lock();
  if (versions_[kind] == version) shard.put(hash, key, *value);
  return value;
}

void RowCache::write_through(const Overlay& batch, const std::function<bool()>& write) {
  std::bitset<kKinds.size()> changed;
  for (std::size_t kind = 0; kind < kKinds.size(); ++kind) {
    DK_ASSERT(versions_[kind] % 2 == 0);
    changed[kind] = batch.may_change(kKinds.substr(kind, 1));
    if (changed[kind]) ++versions_[kind];
  }
  if (write()) {
    const Overlay::Changes& changes = batch.changes();
    for (const auto& [key, value] : changes) update(key, value, false);
    for (const std::string& key : batch.expected_reads()) {
      if (const auto row = changes.find(key); row != changes.end()) update(key, row->second, true);
    }
  }
  for (std::size_t kind = 0; kind < kKinds.size(); ++kind) {
    if (changed[kind]) ++versions_[kind];
  }
}

void RowCache::update(std::string_view key, const Overlay::Change& value, bool is_expected) {
  const std::size_t kind = kind_of(key);
  if (kind == kKinds.npos) return;
  const std::size_t hash = checksum64(key);
  Shard& shard = shard_of(kind, hash);
  const std::lock_guard lock(shard.mutex);
  if (!value) {
    shard.rows.erase(hash);
  } else if (is_expected || !is_job_kind(kind) || shard.rows.find(hash) != nullptr) {
    shard.put(hash, key, value);
  }
}

void RowCache::clear() {
  for (Shard& shard : shards_) {
    const std::lock_guard lock(shard.mutex);
    shard.rows.clear();
  }
}

void RowCache::set_job_capacity(std::size_t bytes) {
  for (std::size_t i = 0; i < kJobShards; ++i) {
    const std::lock_guard lock(shards_[i].mutex);
    shards_[i].rows.set_capacity(bytes / kJobShards);
  }
}

std::size_t RowCache::size_bytes() const {
  std::size_t total = 0;
  for (const Shard& shard : shards_) {
    const std::lock_guard lock(shard.mutex);
    total += shard.rows.size_bytes();
  }
  return total;
}

}  // namespace dkron::store
