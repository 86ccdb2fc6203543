// TimestampedLog: one output stream of a container, whose log is read repeatedly.
//
// Each entry is a timestamp, a space and the output. A response may begin with entries that were
// seen before, so the timestamps decide which ones are new. For one thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/time.h"
#include "lib/process/masker.h"

namespace dkron::executor {

class TimestampedLog {
 public:
  static constexpr std::size_t kEntryLimitBytes = std::size_t{16} * 1024 * 1024;

  explicit TimestampedLog(const std::vector<std::string>& secrets)
      : masker_(process::mask_patterns(secrets)) {}

  void begin_response();
  // Returns the entry's output with the secrets masked, if it is new.
  std::string read(std::string_view entry);
  // Returns what the masker has held back.
  std::string finish() { return masker_.finish(); }

  Instant last_time() const { return last_time_; }

 private:
  process::Masker masker_;
  Instant last_time_;
  std::size_t entries_at_last_time_ = 0;
  std::size_t entries_to_skip_ = 0;  // Of those at last_time_.
  bool is_catching_up_ = false;
};

}  // namespace dkron::executor
