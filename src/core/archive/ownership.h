// What automatic snapshots and the continuous backup have in common where clusters share a
// location. Plain values.
#pragma once

#include <string>
#include <vector>

#include "lib/base/time.h"

namespace dkron::archive {

// A cluster that was recovered or copied may be a rehearsal. It keeps the files from before that
// for at least this long, whatever its settings say.
inline constexpr Duration kInheritedFilesTime = hours(24);
// A leader that started from an image of a disk cannot know that it is a copy. Production shows
// itself within this time of the copy's first file, so the files of earlier leaders are kept as
// long.
inline constexpr Duration kNewLeaderTime = seconds(20);
// A writer that has been silent for this long has stopped.
inline constexpr Duration kWriterSilence = minutes(2);

// Another cluster, or a copy of this one, that has written to the location at the same time.
struct OtherWriter {
  std::string name;      // A timeline, or the newest of its snapshots.
  std::string server{};  // "NODE at ADDRESS", if it is known.
  Instant wrote_at{};
  bool is_active = true;
};

struct LocationFacts {
  std::vector<OtherWriter> other_writers{};
  std::string deletion_error{};  // Set once deletions have failed twice in a row.
};

}  // namespace dkron::archive
