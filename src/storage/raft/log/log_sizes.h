// LogSizes: how many bytes the entries of libraft's in-memory log take, by index.
//
// libraft bounds its log by entries only; snapshots here are also driven by bytes. Remembers the
// newest entries, as many as may stay behind a snapshot; barriers and configurations count as
// kSmallEntryBytes. Owned by Core, raft thread.
#pragma once

#include <cstdint>
#include <deque>

namespace dkron::raft {

class LogSizes {
 public:
  // The most bytes that stay in the log behind a snapshot.
  static constexpr std::uint64_t kTrailingBytes = std::uint64_t{16} * 1024 * 1024;
  static constexpr std::uint32_t kSmallEntryBytes = 64;

  // `trailing_entries`: the most that stay behind a snapshot.
  explicit LogSizes(std::uint64_t trailing_entries) : trailing_entries_(trailing_entries) {}

  // An entry of the log, in order of index; gaps are small entries, an older index replaces.
  void record(std::uint64_t index, std::size_t bytes);

  // Everything up to `index` is inside a snapshot. Without entries recorded, record() starts there.
  void set_snapshot(std::uint64_t index);

  std::uint64_t bytes_since_snapshot() const { return bytes_since_snapshot_; }

  // How many of the newest entries may stay behind a snapshot taken now.
  unsigned trailing() const;

 private:
  const std::uint64_t trailing_entries_;
  std::uint64_t first_ = 1;  // Index of sizes_.front().
  std::deque<std::uint32_t> sizes_;
  std::uint64_t snapshot_index_ = 0;
  std::uint64_t bytes_since_snapshot_ = 0;
};

}  // namespace dkron::raft
