// SegmentWriter: appends the entries of one tenure to the continuous backup.
//
// All its files have the tenure in their names, so it replaces nothing, and no other writer can get
// in its way. Thread-safe; only upload() blocks.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "core/archive/continuous/chain_files.h"
#include "core/archive/continuous/store_lease.h"

namespace dkron::archive {

// What a backup is made from. All must outlive their users.
struct BackupSource {
  const StoreLease& store;
  EntryBuffer& entries;
  const Clock& clock;
};

class SegmentWriter {
 public:
  static constexpr Duration kIdleMarkInterval = seconds(30);

  // The state must have recorded the tenure.
  SegmentWriter(const BackupSource& source, const WriterId& id);

  // Uploads all entries that the backup lacks.
  Result<void> upload(Repository& repository);
  // The server no longer leads. It may still upload what it has.
  void end() { has_ended_ = true; }
  bool has_ended() const { return has_ended_; }

  struct Progress {
    LogPosition head;                 // What is uploaded.
    Duration uploaded_at{};           // The steady time of the last complete upload.
    std::uint64_t unbroken_from = 0;  // Segments lead from this index to the head.
    // Counts the reasons to list the backup: the first upload, gaps, and files that have vanished.
    std::uint64_t breaks = 0;
    int failures = 0;  // In a row.
    std::string error{};
  };
  Progress progress() const;

 private:
  Result<void> upload_all(Repository& repository);
  Result<void> announce(Repository& repository);
  Result<LogPosition> find_start(Repository& repository) const;
  Result<std::optional<EntryBuffer::Slice>> next_slice() const;
  Result<void> append(Repository& repository, const EntryBuffer::Slice& slice);

  const BackupSource source_;
  const WriterId id_;
  std::atomic<bool> has_ended_{false};

  std::mutex upload_mutex_;  // Held during an upload. Guards the next four.
  std::size_t lineage_copies_ = 0;
  LogPosition head_;
  std::optional<BackupFile> mark_;
  Duration marked_at_{0};

  mutable std::mutex progress_mutex_;  // Never held during I/O.
  Progress progress_;
};

// Logs when the backup starts or stops failing, and updates `error`.
void note_backup_result(const Result<void>& result, std::string* error);

}  // namespace dkron::archive
