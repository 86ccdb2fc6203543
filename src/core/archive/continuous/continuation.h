// The entries of a continuous backup that a survivor lacks. Blocking.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/archive/continuous/entry_buffer.h"
#include "core/archive/continuous/repository.h"

namespace dkron::archive {

struct Continuation {
  static constexpr std::size_t kLimitBytes = std::size_t{256} << 20;
  // Each one continues the one before it. Empty if the backup has nothing newer.
  std::vector<BackupEntry> entries{};
  // Why later changes in the backup are left out, such as a gap. Empty if there are none.
  std::string omitted{};
};

// `from` has the applied index and the history checksum of a state. Timelines that separated from
// that state earlier are ignored. Conflict if several continue it, and NotFound if the location has
// no backup of this cluster and epoch.
Result<Continuation> read_continuation(Repository& repository, const TimelineId& id,
                                       const LogPosition& from);

}  // namespace dkron::archive
