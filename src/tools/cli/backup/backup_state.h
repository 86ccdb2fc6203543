// BackupState: the state that a backup has for one moment, as a local snapshot file.
//
// A backup's location is a directory or an S3 prefix with a continuous backup or with automatic
// snapshots, or one snapshot file. Drills and all restores read it in this way. Blocks.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/archive/continuous/replay.h"
#include "lib/base/scratch.h"
#include "tools/cli/api_command.h"
#include "tools/cli/backup/snapshot_location.h"

namespace dkron::cli {

struct BackupState {
  Path file{};
  std::string source{};  // A timeline or a snapshot, for people.
  std::vector<archive::Timeline> timelines{};
  archive::Timeline chosen{};    // Empty without a continuous backup.
  std::string spare_snapshot{};  // The newest one, if the state came from the continuous backup.
  // One of these holds the file, unless it is the user's own.
  std::shared_ptr<Scratch> scratch{};
  SnapshotLocation fetched{};
};

// `repository` is that of `location`. An empty `timeline` has it chosen.
Result<BackupState> fetch_backup_state(archive::Repository& repository, const std::string& location,
                                       const std::string& timeline, const archive::Moment& until);

// For a restore, with its flags --timeline and --until. Unless `location` is a snapshot file, it
// prints what it has chosen, and `source` differs from `location`.
Result<BackupState> fetch_restored_state(const std::string& location, const Flags& flags);

// A cluster that is restored as a new one starts paused, unless --paused=false is given.
bool starts_paused(const Flags& flags);

// Names the snapshot's pauses and drains, which a new cluster does not have.
void report_restrictions(const archive::Meta& meta);

}  // namespace dkron::cli
