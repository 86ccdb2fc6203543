#include "tools/cli/backup/snapshot_location.h"

#include <utility>

#include "core/archive/s3_files.h"
#include "lib/base/try.h"

namespace dkron::cli {

Result<SnapshotLocation> SnapshotLocation::of(const std::string& name) {
  SnapshotLocation location;
  location.name_ = name;
  location.file_ = name;
  if (!config::is_s3_url(name)) return location;
  DK_ASSIGN(auto remote, config::parse_s3_url(name));
  if (remote.key.empty() || remote.key.ends_with('/'))
    return invalid(name + " does not name a file; `dkron snapshot list` shows those that exist");
  DK_ASSIGN(auto scratch, Scratch::make());
  location.scratch_ = std::move(scratch);
  location.file_ = location.scratch_->path() / "snapshot";
  location.remote_ = std::move(remote);
  return location;
}

Result<SnapshotLocation> SnapshotLocation::fetch(const std::string& name) {
  auto location = of(name);
  if (!location || !location->remote_) return location;
  DK_ASSIGN(auto client, archive::S3Client::open(location->remote_->bucket));
  const auto read = archive::download_file(client, *location->remote_, location->file_);
  return read ? location : fail(read.error());
}

Result<void> SnapshotLocation::store() const {
  if (!remote_) return {};
  DK_ASSIGN(auto client, archive::S3Client::open(remote_->bucket));
  // In some stores, an object hides those whose prefix it is. Listing may not be permitted.
  if (const auto files = archive::list_objects(client, *remote_); files && !files->empty())
    return invalid(name_ + " is a directory; add a file name, as in " + name_ + "/NAME.snapshot");
  return archive::upload_file(client, file_, *remote_);
}

}  // namespace dkron::cli
