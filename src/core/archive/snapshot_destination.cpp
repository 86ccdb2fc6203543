#include "core/archive/snapshot_destination.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "core/archive/s3_files.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"

namespace dkron::archive {

SnapshotDestination::SnapshotDestination(const Path& setting, const Path& data_directory,
                                         const std::atomic<bool>* canceled)
    : directory_(setting), login_(canceled) {
  if (!config::is_s3_url(setting.string())) return;
  prefix_ = config::parse_s3_url(setting.string()).value();
  directory_ = data_directory / "snapshot-uploads";
}

Result<std::vector<SnapshotFile>> SnapshotDestination::list_all_files() {
  if (!prefix_) return list_files(directory_);
  DK_TRY(login_.refresh(prefix_->bucket));
  return list_objects(login_.client(), *prefix_);
}

Result<Meta> SnapshotDestination::read_meta(const SnapshotFile& file) {
  const auto meta_of = [](const std::unique_ptr<Reader>& reader) { return reader->meta(); };
  if (!prefix_) return Reader::open(file.path).transform(meta_of);
  DK_TRY(login_.refresh(prefix_->bucket));
  // Enough for the first block that the reader unpacks.
  DK_ASSIGN(const auto start, login_.client().send({.method = "GET",
                                                    .key = prefix_->child(file.path.filename()).key,
                                                    .headers = {{"Range", "bytes=0-262143"}}}));
  return Reader::open_bytes(start.body).transform(meta_of);
}

Result<std::vector<StoredSnapshot>> SnapshotDestination::list() {
  DK_ASSIGN(const auto files, list_all_files());
  std::vector<StoredSnapshot> found;
  for (const SnapshotFile& file : files) {
    if (!is_automatic_snapshot(file.path)) continue;
    StoredSnapshot& snapshot = found.emplace_back(known_[file.path]);
    if (snapshot.meta && snapshot.file == file) continue;
    snapshot = {file};
    if (auto meta = read_meta(file)) snapshot.meta = std::move(*meta);
  }
  known_.clear();
  for (const StoredSnapshot& snapshot : found) known_[snapshot.file.path] = snapshot;
  return found;
}

Result<SnapshotFile> SnapshotDestination::save(const store::Store& store, const Meta& meta) {
  const auto is_taken = [this](const Path& name) {
    return std::ranges::any_of(list_all_files().value_or(std::vector<SnapshotFile>()),
                               [&name](const auto& file) { return file.path.filename() == name; });
  };
  DK_ASSIGN(auto file, write_snapshot(store, meta, directory_, is_taken));
  if (prefix_) DK_TRY(upload(file.path));
  return file;
}

Result<void> SnapshotDestination::upload(const Path& file) {
  DK_ASSERT(prefix_.has_value());
  for (const SnapshotFile& staged : list_files(directory_).value_or(std::vector<SnapshotFile>())) {
    if (is_automatic_snapshot(staged.path) && staged.path != file) ::unlink(staged.path.c_str());
  }
  DK_TRY(login_.refresh(prefix_->bucket));
  const config::S3Location object = prefix_->child(file.filename());
  auto sent = upload_file(login_.client(), file, object);
  // The next leader would take an unverified object for a good snapshot.
  if (!sent) static_cast<void>(login_.client().send({"DELETE", object.key}));
  return sent;
}

Result<void> SnapshotDestination::remove(const SnapshotFile& file) {
  DK_ASSERT(is_automatic_snapshot(file.path));
  if (!prefix_) {
    if (::unlink(file.path.c_str()) == 0 || errno == ENOENT) return {};
    return fail_errno(file.path.string(), errno);
  }
  DK_TRY(login_.refresh(prefix_->bucket));
  const auto removed = login_.client().send({"DELETE", prefix_->child(file.path.filename()).key});
  if (removed) return {};
  return fail(ErrorCode::Io, file.path.string() + ": " + removed.error().message);
}

}  // namespace dkron::archive
