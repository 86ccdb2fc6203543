// Where a server's continuous backup is, and reading it without letting it block a recovery.
#pragma once

#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "core/archive/continuous/continuation.h"

namespace dkron::recover {

// A plan may be applied from another working directory.
std::string absolute_location(const std::string& location);

// A server notes the location in its data directory, so that a recovery finds it without the
// server's settings. Empty: there is no continuous backup. A failure is logged.
void note_backup_location(const Path& data_directory, const std::string& location);
std::string find_backup_location(const Path& data_directory);

// Thread-safe.
class BackupSource {
 public:
  static constexpr Duration kTimeout = seconds(30);
  // After a slow failure, reads fail at once for this long. Otherwise a plan could expire while
  // its confirmation waits for the store again.
  static constexpr Duration kBackoff = minutes(2);

  explicit BackupSource(std::string location, Duration timeout = kTimeout)
      : location_(std::move(location)), timeout_(timeout) {}

  const std::string& location() const { return location_; }
  // Blocks for at most the timeout.
  Result<archive::Continuation> read(const archive::TimelineId& id,
                                     const archive::LogPosition& from);

 private:
  const std::string location_;
  const Duration timeout_;
  std::mutex mutex_;  // Guards the next two.
  std::optional<Error> failure_;
  Duration retry_at_{0};  // On the steady clock.
};

}  // namespace dkron::recover
