// DiskWatch: notices that the Raft log cannot grow, or soon will not.
//
// libraft keeps entries that it cannot store in memory, applies them once the other servers have
// committed them, and reports nothing. The watch logs each change of its verdict. Raft thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "lib/base/file.h"
#include "lib/base/time.h"

namespace dkron::raft {

// What this process may still write there; nullopt if the file system does not say.
std::optional<std::uint64_t> free_bytes_in(const Path& directory);

class DiskWatch {
 public:
  // One segment of the log and one write buffer of a small store.
  static constexpr std::uint64_t kMinFreeBytes = std::uint64_t{16} * 1024 * 1024;
  // Higher, so that the verdict does not change with every temporary file.
  static constexpr std::uint64_t kRecoveredFreeBytes = std::uint64_t{20} * 1024 * 1024;
  static constexpr Duration kStallLimit = seconds(5);
  static constexpr Duration kCheckInterval = milliseconds(500);

  using FreeBytes = std::function<std::optional<std::uint64_t>()>;
  explicit DiskWatch(FreeBytes free_bytes) : free_bytes_(std::move(free_bytes)) {}

  // Returns the problem, or an empty string. `now` is steady time.
  const std::string& update(Duration now, std::uint64_t last_index, std::uint64_t stored_index);

 private:
  const FreeBytes free_bytes_;
  Duration next_check_{0};
  std::uint64_t stored_index_ = 0;
  std::optional<Duration> waiting_since_;  // For the entry after stored_index_.
  bool is_low_ = false;
  std::string problem_;
};

}  // namespace dkron::raft
