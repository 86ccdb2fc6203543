// TableVerifier: compares the checksums of RocksDB tables, and remembers the intact ones.
//
// A recovery checks the state for its plan, for the confirmation and before it starts, and the
// checkpoints of snapshots are hard links to mostly the same tables. Thread-safe; it blocks.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <tuple>

#include "lib/base/clock.h"
#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::store {

class TableVerifier {
 public:
  static constexpr Duration kMemory = minutes(10);

  explicit TableVerifier(const Clock& clock = system_clock()) : clock_(clock) {}

  // Corrupt if a checksum differs.
  Result<void> verify(const Path& table);

 private:
  // The device, the inode, the size and the time of the last write.
  using FileId = std::tuple<std::uint64_t, std::uint64_t, std::int64_t, Instant>;

  bool is_known(const FileId& file);

  const Clock& clock_;
  std::mutex mutex_;
  std::map<FileId, Duration> verified_at_;
};

}  // namespace dkron::store
