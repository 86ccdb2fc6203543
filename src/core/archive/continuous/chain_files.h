// Writes and reads the contents of the files of a continuous backup. All calls block.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "core/archive/continuous/entry_buffer.h"
#include "core/archive/continuous/repository.h"
#include "core/state/backup/lineage.h"

namespace dkron::archive {

// Whether a read failed because of the file, and not because of the way to it.
inline bool is_damage(const Error& error) {
  return error.code == ErrorCode::Corrupt || error.code == ErrorCode::NotFound;
}

// Writes every row to `file`. The rows must not change meanwhile.
Result<BackupFile> write_base(const store::Reader& rows, Instant now, const WriterId& id,
                              const Path& file, const std::atomic<bool>& canceled);
// `store` must be empty.
Result<void> load_base(Repository& repository, const TimelineId& id, const BackupFile& base,
                       store::Store& store);

// Continues a backup that ends at `head` with a segment, and records a gap before it if there is
// one. Conflict if the backup has a different history.
Result<void> append_slice(Repository& repository, const WriterId& id, const LogPosition& head,
                          const EntryBuffer::Slice& slice);
// Never empty.
Result<std::vector<BackupEntry>> read_segment(Repository& repository, const TimelineId& id,
                                              const BackupFile& segment);
// False if the checksums show that the entries and the position belong to different histories.
bool fits_history(const std::vector<BackupEntry>& entries, LogPosition position);

Result<BackupFile> write_mark(Repository& repository, const WriterId& id, const LogPosition& head);
Result<LogPosition> read_mark(Repository& repository, const TimelineId& id, const BackupFile& mark);

Result<void> write_lineage(Repository& repository, const std::string& name,
                           const state::Lineage& lineage);
// From either of the writer's two copies.
Result<state::Lineage> read_lineage(Repository& repository, const WriterId& id);

}  // namespace dkron::archive
