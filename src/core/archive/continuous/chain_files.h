// Writes and reads the contents of bases and segments. All calls block.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "core/archive/continuous/entry_buffer.h"

namespace dkron::archive {

// Writes every row of the store as it is now to `file`.
Result<BackupFile> write_base(const store::Store& store, const Clock& clock, const TimelineId& id,
                              const Path& file, const std::atomic<bool>& canceled);
// `store` must be empty.
Result<void> load_base(Repository& repository, const TimelineId& id, const BackupFile& base,
                       store::Store& store);

// Continues a backup that ends at `head` with a segment, and records a gap before it if there is
// one. Conflict if the backup has a different history.
Result<void> append_slice(Repository& repository, const TimelineId& id, const LogPosition& head,
                          const EntryBuffer::Slice& slice);
Result<std::vector<BackupEntry>> read_segment(Repository& repository, const TimelineId& id,
                                              const BackupFile& segment);

}  // namespace dkron::archive
