#include "core/archive/snapshot_destination.h"

#include <vector>

#include "core/archive/s3_files.h"
#include "lib/base/log.h"

namespace dkron::archive {

SnapshotDestination::SnapshotDestination(const Path& setting, const Path& data_directory)
    : directory_(setting) {
  if (!config::is_s3_url(setting.string())) return;
  prefix_ = config::parse_s3_url(setting.string()).value();
  directory_ = data_directory / "snapshot-uploads";
}

std::optional<SnapshotFile> SnapshotDestination::newest(const std::atomic<bool>& canceled) const {
  if (!prefix_) return newest_snapshot(directory_);
  auto client = S3Client::open(prefix_->bucket, &canceled);
  if (!client) return std::nullopt;
  auto files = list_objects(*client, *prefix_).value_or(std::vector<SnapshotFile>());
  std::erase_if(files, [](const SnapshotFile& file) { return !is_automatic_snapshot(file.path); });
  return files.empty() ? std::nullopt : std::optional(files.back());
}

Result<void> SnapshotDestination::keep(const Path& file, std::size_t count,
                                       const std::atomic<bool>& canceled) const {
  remove_old_snapshots(directory_, prefix_ ? 1 : count, file);
  if (!prefix_) return {};
  auto client = S3Client::open(prefix_->bucket, &canceled);
  if (!client) return fail(client.error());
  const config::S3Location object = prefix_->child(file.filename());
  if (auto sent = upload_file(*client, file, object); !sent) {
    // The next leader would take an unverified object for a good snapshot.
    static_cast<void>(client->send({"DELETE", object.key}));
    return sent;
  }
  // Without the permission to delete, failing here would upload a snapshot every five minutes.
  if (const auto removed = remove_old_objects(*client, *prefix_, count, file.filename()); !removed)
    log::warning("agent: Could not delete old snapshots", {{"error", removed.error()}});
  return {};
}

}  // namespace dkron::archive
