// RowCache: the rows that every launch and result reads, in memory.
//
// A lookup in a large RocksDB takes over ten microseconds even when its blocks are cached, and a
// run needs about ten. The cache holds only job definitions, job states, runs in progress,
// statistics and the rows of the cluster. The two rows of a job are added when the writer reads
// them or calls Batch::expect_read(), so neither a distant timer nor a list of jobs takes space.
//
// Thread-safe, with one writer. A batch becomes visible at once: while it is being written, the
// kinds of rows that it changes count as not cached.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string_view>

#include "lib/base/bounded_cache.h"
#include "storage/store/overlay.h"

namespace dkron::store {

class RowCache {
 public:
  static constexpr std::size_t kRowLimitBytes = 4096;

  // The rows of jobs have their own capacity, so that they cannot displace the others.
  RowCache(std::size_t job_bytes, std::size_t other_bytes);

  // Returns whether the row, or its absence, is cached.
  bool find(std::string_view key, Overlay::Change* value) const;
  // For what the writer has just read from the database.
  void add(std::string_view key, const Overlay::Change& value);
  // Every batch must go through here. `write` returns whether the database has taken it.
  void write_through(const Overlay& batch, const std::function<bool()>& write);
  // Only while nobody reads the database.
  void clear();

  // A smaller capacity takes effect as rows are added.
  void set_job_capacity(std::size_t bytes);
  std::size_t size_bytes() const;

 private:
  // The first letters of the keys (keys.h). The first two are the rows of a job.
  static constexpr std::string_view kKinds = "jsdgm";
  // Small enough that no rehash or sweep holds up the Raft thread.
  static constexpr std::size_t kJobShards = 64;

  // A key and its value in one allocation.
  class Row {
   public:
    void assign(std::string_view key, const Overlay::Change& value);
    std::string_view key() const { return {bytes_.get(), key_size_}; }
    void read(Overlay::Change* value) const;

   private:
    std::unique_ptr<char[]> bytes_;
    std::uint16_t key_size_ = 0;
    std::int16_t value_size_ = -1;  // -1: the row does not exist.
  };
  struct Shard {
    mutable std::mutex mutex;
    BoundedCache<std::size_t, Row> rows{0};  // By the hash of the key.
  };

  // The position in kKinds, or npos.
  static std::size_t kind_of(std::string_view key);
  static std::size_t shard_of(std::size_t kind, std::size_t hash);
  void update(std::string_view key, const Overlay::Change& value, bool is_read);

  std::array<Shard, kJobShards + 1> shards_;  // The last one has the other rows.
  std::array<std::atomic<bool>, kKinds.size()> is_being_written_{};  // By kind.
};

}  // namespace dkron::store
