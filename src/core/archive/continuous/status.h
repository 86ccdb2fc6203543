// What a continuous backup can restore. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "lib/base/time.h"

namespace dkron::archive {

struct RestorableRange {
  std::uint64_t first_index = 0;
  std::uint64_t last_index = 0;
  Instant from;
  Instant until;
  bool is_checked = true;  // Whether each of its segments is known to continue the one before it.
};

struct BackupStatus {
  static constexpr std::size_t kRangesLimit = 100;
  std::string location;
  std::vector<RestorableRange> ranges{};  // The latest ones, oldest first, with gaps between them.
  Duration lag{0};                        // For how long changes have not been restorable.
  std::string problem{};                  // Why it is failing. Only the leader knows.
  std::string timeline{};
};

}  // namespace dkron::archive
