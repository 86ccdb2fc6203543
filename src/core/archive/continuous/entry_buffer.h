// EntryBuffer: the entries that this server has applied most recently.
//
// Followers keep them too, so that a new leader can continue the backup. When it is full, the
// oldest are dropped: the backup never holds back the log. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "core/archive/continuous/backup_file.h"
#include "lib/base/clock.h"
#include "storage/raft/node.h"

namespace dkron::archive {

struct BackupEntry {
  std::uint64_t previous = 0;  // Raft's own entries leave holes between the indexes.
  LogPosition position;        // The time is when it was applied here, so never before its commit.
  std::string packed_commands;

  std::vector<raft::CommandView> commands() const;
};

class EntryBuffer {
 public:
  static constexpr std::size_t kLimitBytes = std::size_t{64} << 20;
  static constexpr std::size_t kSliceBytes = std::size_t{4} << 20;

  explicit EntryBuffer(const Clock& clock, std::size_t limit_bytes = kLimitBytes)
      : clock_(clock), limit_bytes_(limit_bytes) {}

  // A state::Machine::Tap.
  void add(std::uint64_t previous, std::uint64_t index, std::uint64_t history,
           std::span<const raft::CommandView> commands);
  // Frees entries that are in the backup.
  void release(std::uint64_t up_to_index);
  std::uint64_t last_index() const;

  struct Slice {
    LogPosition start;  // Before the entries. Later than was asked for if some were dropped.
    LogPosition end{};
    std::vector<std::shared_ptr<const BackupEntry>> entries{};
    bool has_more = false;

    // Whether it starts at `head`, or after a gap.
    bool follows(const LogPosition& head) const {
      return start.index > head.index ||
             (start.index == head.index && links_fit(link_of(start), link_of(head)));
    }
  };
  Slice after(std::uint64_t index, std::uint64_t until_index = UINT64_MAX) const;

 private:
  void drop_oldest();

  const Clock& clock_;
  const std::size_t limit_bytes_;
  mutable std::mutex mutex_;
  LogPosition start_;
  std::deque<std::shared_ptr<const BackupEntry>> entries_;
  std::size_t size_bytes_ = 0;
};

}  // namespace dkron::archive
