// SnapshotDestination: where automatic snapshots are kept, which is a directory or an S3 prefix.
//
// A value. Its methods block, except for the first two.
#pragma once

#include <atomic>
#include <cstddef>
#include <optional>

#include "core/archive/snapshot_files.h"
#include "domain/config/s3_location.h"

namespace dkron::archive {

class SnapshotDestination {
 public:
  // `setting` is the validated snapshot-dir. An upload is staged in `data_directory`.
  SnapshotDestination(const Path& setting, const Path& data_directory);

  bool is_remote() const { return prefix_.has_value(); }
  // Where write_snapshot() puts the file that is then passed to keep().
  const Path& local_directory() const { return directory_; }

  std::optional<SnapshotFile> newest(const std::atomic<bool>& canceled) const;
  // Uploads the file if necessary, and deletes all but `count` snapshots. The local file remains.
  Result<void> keep(const Path& file, std::size_t count, const std::atomic<bool>& canceled) const;

 private:
  Path directory_;
  std::optional<config::S3Location> prefix_;
};

}  // namespace dkron::archive
