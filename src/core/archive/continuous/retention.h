// Which files of a continuous backup a leader may delete: only expired files of its own history
// that no other history needs. Blocking.
#pragma once

#include <atomic>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/archive/continuous/repository.h"
#include "core/archive/continuous/timeline.h"

namespace dkron::archive {

// All that a location holds, as one leader sees it.
struct BackupSurvey {
  Timeline own;  // With the lineage of the leader's state.
  std::vector<Timeline> others{};
  std::set<WriterId> writers{};
  bool is_complete = true;  // False if the folder of another timeline could not be read.
};

struct ExpiredFiles {
  std::vector<std::string> names;       // In an order that is safe to delete.
  std::string damage;                   // Why others are kept.
  std::optional<Duration> retry_after;  // Set if more files can be deleted then.
};
Result<ExpiredFiles> find_expired(Repository& repository, const BackupSurvey& survey, Instant now,
                                  Duration retention, const std::atomic<bool>& canceled);

}  // namespace dkron::archive
