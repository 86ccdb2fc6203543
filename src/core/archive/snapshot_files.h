// The directory of scheduled snapshots: dkron-<time>-<index>.snapshot, whose names sort by time.
// All calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "core/archive/archive.h"
#include "storage/store/store.h"

namespace dkron::archive {

struct SnapshotFile {
  Path path;
  Instant written_at;
  std::uint64_t size_bytes = 0;
  bool operator==(const SnapshotFile&) const = default;
};

// Whether the file has the name of an automatic snapshot. Only those are ever deleted.
bool is_automatic_snapshot(const Path& file);

// Every regular file in the directory, ordered by name.
Result<std::vector<SnapshotFile>> list_files(const Path& directory);

std::optional<SnapshotFile> newest_snapshot(const Path& directory);

// Writes the state of now, reads it again and checks it, and only then gives it its name.
// If that is taken, the name gets a later time.
Result<SnapshotFile> write_snapshot(const store::Store& store, const archive::Meta& meta,
                                    const Path& directory,
                                    const std::function<bool(const Path& name)>& is_taken);

// Deletes the temporary files that a killed server left over an hour ago.
void remove_abandoned(const Path& directory);

}  // namespace dkron::archive
