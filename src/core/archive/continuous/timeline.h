// Timeline: the backup of one history of a cluster in one recovery epoch. A plain value.
//
// A chain is a base and the segments that continue it. Segments may overlap each other and bases.
// If a cluster was copied, its folder has several timelines, which share their earlier files.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/archive/continuous/backup_file.h"
#include "core/archive/continuous/status.h"
#include "core/state/backup/lineage.h"

namespace dkron::archive {

struct Timeline {
  TimelineId id;
  state::Lineage lineage = state::Lineage();  // Of its latest writer.
  bool shares_folder = false;
  // How far the backup has come, which reveals missing segments at its end.
  Result<LogPosition> head{};
  std::vector<BackupFile> bases{};  // Sorted, like the next three.
  std::vector<BackupFile> segments{};
  std::vector<BackupFile> gaps{};  // Entries that the leader no longer had.
  std::vector<BackupFile> marks{};
  std::vector<BackupFile> damaged{};  // The segments that check_links() has rejected.
  // Segments of format 1 up to this index may belong to different histories; see check_links().
  std::uint64_t unchecked_until = 0;

  WriterId writer() const { return {id, lineage.current().id()}; }
  std::string name() const { return shares_folder ? writer().name() : id.name(); }
  // "NODE at ADDRESS", or empty for format 1.
  std::string written_by() const;
  bool has(const BackupFile& file) const { return lineage.contains(file.tenure, file.last); }
  bool includes(const Timeline& other) const;
  // Bases come first, so that deleting a part of them in this order leaves no gap.
  std::vector<BackupFile> files() const;

  std::vector<RestorableRange> ranges() const;
  Instant began_at() const;
  // The latest index and time that any file mentions.
  LogPosition end() const;
  bool overlaps(const Timeline& other) const;
  bool is_recorded_gap(std::uint64_t index) const;
  // Why the entries after this range cannot be restored.
  std::string explain_gap(const RestorableRange& before) const;
  // The base that restores the moment `cutoff`, or null if all are later.
  const BackupFile* base_at(Instant cutoff) const;
  // The files that no moment from `cutoff` on needs, in the order of files().
  std::vector<BackupFile> expired_files(Instant cutoff) const;
};

}  // namespace dkron::archive
