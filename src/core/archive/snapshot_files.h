// The directory of scheduled snapshots: dkron-<time>-<index>.snapshot, whose names sort by time.
// All calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/archive/archive.h"
#include "storage/store/store.h"

namespace dkron::archive {

struct SnapshotFile {
  Path path;
  Instant written_at;
  std::uint64_t size_bytes = 0;
};

// Whether the file has the name of an automatic snapshot. Only those are ever deleted.
bool is_automatic_snapshot(const Path& file);

// Every regular file in the directory, ordered by name.
Result<std::vector<SnapshotFile>> list_files(const Path& directory);

std::optional<SnapshotFile> newest_snapshot(const Path& directory);

// Writes the state of now, reads it again and checks it, and only then gives it its name.
Result<SnapshotFile> write_snapshot(const store::Store& store, const archive::Meta& meta,
                                    const Path& directory);

// Deletes the temporary files that a killed server left over an hour ago.
void remove_abandoned(const Path& directory);

// Leaves `keep` ones: `newest`, which was written last, and those with the latest times.
void remove_old_snapshots(const Path& directory, std::size_t keep, const Path& newest);

}  // namespace dkron::archive
