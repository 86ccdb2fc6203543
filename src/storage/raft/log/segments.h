// The segments of a log, as they lie on the disk: what damage has left of them.
//
// libraft takes an entry whose checksum is wrong for one that was being written when the process
// died, and drops it with everything behind it. But each of our entries tells up to which one the
// leader knew the log to be committed (entry.h): an intact one behind a damaged one that was
// committed proves the damage.
#pragma once

#include <cstdint>

#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::raft {

// The highest index that any intact batch of entries in the open segments tells as committed; 0:
// none. A log that ends before it has lost entries: what was written together is whole or does not
// count, and what was committed had been written before. Only when a machine lost its power while
// several batches were written at once, and a later one came to the disk alone, nothing was
// acknowledged yet; that can be so on a minority of the servers only. Blocks on the disk.
Result<std::uint64_t> told_committed(const Path& directory);

// libraft 0.22 crashes on an open segment that ends within an entry. With zeros behind it the same
// is a torn write, which it cuts off. Blocks on the disk.
Result<void> lengthen_open_segments(const Path& directory);

struct CutOff {
  bool is_made = false;
  std::uint64_t last_index = 0;  // Of what went, as far as names tell.
  std::uint64_t committed = 0;   // The highest index that it tells as committed.
};

// Of a copy: removes what follows the first damaged or missing entry of the closed segments, so
// that libraft takes the rest. Blocks on the disk.
Result<CutOff> cut_at_damage(const Path& directory);

}  // namespace dkron::raft
