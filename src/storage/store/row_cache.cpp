#include "storage/store/row_cache.h"

#include <algorithm>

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
  if (size != allocated_size(key_size_ + static_cast<std::size_t>(std::max<int>(value_size_, 0))))
    bytes_ = std::make_unique_for_overwrite<char[]>(size);
  key.copy(bytes_.get(), key.size());
  text.copy(bytes_.get() + key.size(), text.size());
  key_size_ = static_cast<std::uint16_t>(key.size());
  value_size_ = static_cast<std::int16_t>(value ? std::ssize(text) : -1);
}

void RowCache::Row::read(Overlay::Change* value) const {
  if (value_size_ < 0) return value->reset();
  value->emplace(bytes_.get() + key_size_, static_cast<std::size_t>(value_size_));
}

RowCache::RowCache(std::size_t job_bytes, std::size_t other_bytes) {
  set_job_capacity(job_bytes);
  shards_.back().rows.set_capacity(other_bytes);
}

std::size_t RowCache::kind_of(std::string_view key) {
  const std::string_view plain = without_generation(key);
  return plain.size() >= 2 ? kKinds.find(plain[0]) : kKinds.npos;
}

std::size_t RowCache::shard_of(std::size_t kind, std::size_t hash) {
  DK_ASSERT(kind < kKinds.size());
  return is_job_kind(kind) ? hash % kJobShards : kJobShards;
}

bool RowCache::find(std::string_view key, Overlay::Change* value) const {
  const std::size_t kind = kind_of(key);
  if (kind == kKinds.npos || is_being_written_[kind]) return false;
  const std::size_t hash = checksum64(key);
  const Shard& shard = shards_[shard_of(kind, hash)];
  const std::lock_guard lock(shard.mutex);
  const Row* row = shard.rows.find(hash);
  if (row == nullptr || row->key() != key) return false;
  row->read(value);
  return true;
}

void RowCache::add(std::string_view key, const Overlay::Change& value) {
  // A job that does not exist is usually about to be created.
  if (value || !is_job_kind(kind_of(key))) update(key, value, true);
}

void RowCache::write_through(const Overlay& batch, const std::function<bool()>& write) {
  for (std::size_t kind = 0; kind < kKinds.size(); ++kind) {
    DK_ASSERT(!is_being_written_[kind]);
    is_being_written_[kind] = batch.may_change(kKinds.substr(kind, 1));
  }
  if (write()) {
    const Overlay::Changes& changes = batch.changes();
    for (const auto& [key, value] : changes) update(key, value, false);
    for (const std::string& key : batch.expected_reads()) {
      if (const auto row = changes.find(key); row != changes.end()) add(key, row->second);
    }
  }
  for (std::atomic<bool>& flag : is_being_written_) flag = false;
}

void RowCache::update(std::string_view key, const Overlay::Change& value, bool is_read) {
  const std::size_t kind = kind_of(key);
  if (kind == kKinds.npos) return;
  const std::size_t hash = checksum64(key);
  const std::size_t size = allocated_size(key.size() + (value ? value->size() : 0));
  Shard& shard = shards_[shard_of(kind, hash)];
  const std::lock_guard lock(shard.mutex);
  if (size > kRowLimitBytes || (!value && !is_read)) {
    shard.rows.erase(hash);
  } else if (is_read || !is_job_kind(kind) || shard.rows.find(hash) != nullptr) {
    shard.rows.update(hash, kCachedRowOverheadBytes + size,
                      [&](Row& row) { row.assign(key, value); });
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
