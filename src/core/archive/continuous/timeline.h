// Timeline: the backup of one cluster in one recovery epoch, as the names of its files describe it.
//
// A chain is a base and the segments that continue it. Segments may overlap each other and bases.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/archive/continuous/repository.h"
#include "core/archive/continuous/status.h"

namespace dkron::archive {

// Times are stored in milliseconds, rounded up so that nothing seems earlier than it was.
std::uint64_t to_time_mark(Instant time);
Instant from_time_mark(std::uint64_t mark);

// The index and history checksum that the state had at some time.
struct LogPosition {
  std::uint64_t index = 0;
  std::uint64_t history = 0;
  Instant time{};
};

struct BackupFile {
  std::uint64_t first = 0;  // For a base, equal to `last`.
  std::uint64_t last = 0;
  Instant time;  // When the state was at `last`.
};

struct TimelineId {
  std::uint64_t cluster_id = 0;
  std::uint64_t epoch = 0;

  std::string name() const;
  std::string name_of(const BackupFile& file, const char* extension) const;
  auto operator<=>(const TimelineId&) const = default;
};

struct Timeline {
  TimelineId id;
  // How far the backup has come, which reveals missing segments at its end.
  Result<LogPosition> head;
  std::vector<BackupFile> bases{};  // Sorted, like the next two.
  std::vector<BackupFile> segments{};
  std::vector<BackupFile> gaps{};  // Entries that the leader no longer had.

  std::vector<RestorableRange> ranges() const;
  // The latest index and time that any file mentions.
  LogPosition end() const;
  bool is_recorded_gap(std::uint64_t index) const;
  // Why the entries after this range cannot be restored.
  std::string explain_gap(const RestorableRange& before) const;
  // The base that restores the moment `cutoff`, or null if all are later.
  const BackupFile* base_at(Instant cutoff) const;
  // The files that no moment from `cutoff` on needs, in an order that is safe to delete.
  std::vector<std::string> expired_files(Instant cutoff) const;
  std::vector<std::string> files_before(std::uint64_t base_index) const;
};

Result<std::vector<TimelineId>> list_timelines(Repository& repository);  // Sorted.
Result<Timeline> read_timeline(Repository& repository, const TimelineId& id);
Result<LogPosition> read_head(Repository& repository, const TimelineId& id);
Result<void> write_head(Repository& repository, const TimelineId& id, const LogPosition& head);

}  // namespace dkron::archive
