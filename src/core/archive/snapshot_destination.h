// SnapshotDestination: where automatic snapshots are kept, which is a directory or an S3 prefix.
//
// Its methods block. For one thread at a time.
#pragma once

#include <atomic>
#include <map>
#include <optional>
#include <vector>

#include "core/archive/s3_client.h"
#include "core/archive/snapshot_files.h"
#include "domain/config/s3_location.h"

namespace dkron::archive {

struct StoredSnapshot {
  SnapshotFile file;
  std::optional<Meta> meta{};  // Absent if the file cannot be read.
};

class SnapshotDestination {
 public:
  // `setting` is the validated snapshot-dir. An upload is staged in `data_directory`. `canceled`
  // may be null. Otherwise it must outlive this object.
  SnapshotDestination(const Path& setting, const Path& data_directory,
                      const std::atomic<bool>* canceled);

  // The automatic snapshots of all clusters, oldest first. Reads the start of each new one.
  Result<std::vector<StoredSnapshot>> list();
  // Saves the state under a name that is not in use, and returns the local file, which remains.
  Result<SnapshotFile> save(const store::Store& store, const Meta& meta);
  Result<void> upload(const Path& file);  // The second half of save().
  Result<void> remove(const SnapshotFile& file);

 private:
  Result<std::vector<SnapshotFile>> list_all_files();
  Result<Meta> read_meta(const SnapshotFile& file);

  Path directory_;
  std::optional<config::S3Location> prefix_;
  S3Login login_;
  std::map<Path, StoredSnapshot> known_;
};

}  // namespace dkron::archive
