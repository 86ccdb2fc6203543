#include "coordination/recover/formats.h"

#include <charconv>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "core/state/backup/manifest.h"
#include "core/state/stored_versions.h"
#include "lib/base/format_version.h"
#include "storage/raft/snapshots/snapshot_payload.h"
#include "storage/store/keys.h"
#include "storage/store/offline.h"

namespace dkron::recover {
namespace {

constexpr std::size_t kVersionFileLimitBytes = 4096;
// Leaves room for the header and the padding around the manifest.
constexpr std::size_t kSnapshotFileLimitBytes = 2 * raft::kManifestLimitBytes;

Result<void> check_version_file(const Path& file) {
  std::error_code error;
  if (!std::filesystem::exists(file, error)) return {};
  const auto text = read_file(file, kVersionFileLimitBytes);
  if (!text) return fail(text.error());
  const char* end = text->data() + (text->find_last_not_of(" \t\r\n") + 1);
  std::uint64_t version = 0;
  const auto parsed = std::from_chars(text->data(), end, version);
  if (parsed.ec != std::errc() || parsed.ptr != end) {
    return fail(ErrorCode::Corrupt,
                file.string() + " does not contain a version number: restore it from a backup");
  }
  if (version <= kDataDirectoryFormat) return {};
  return newer_version(file.string(), "format version", version, kDataDirectoryFormat);
}

Result<void> check_store(const Path& database) {
  const auto reader = store::open_offline(database);
  if (!reader) return {};
  const auto row = (*reader)->get(store::keys::kCluster);
  store::ClusterState cluster;
  if (!row || !*row || !cluster.ParseFromString(**row)) return {};
  return state::check_stored_versions(cluster, "the store in " + database.string());
}

Result<void> check_snapshot(const Path& file) {
  const auto payload = read_file(file, kSnapshotFileLimitBytes);
  if (!payload) return {};
  const auto bytes = raft::unwrap_manifest(*payload);
  if (!bytes) return {};
  const auto manifest = state::parse_manifest(*bytes);
  if (manifest || manifest.error().code != ErrorCode::Unsupported) return {};
  return fail(ErrorCode::Unsupported, file.string() + ": " + manifest.error().message);
}

// Reads the files directly, because raft::list_snapshots() needs a scratch directory.
Result<void> check_snapshots(const Path& raft_directory) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(raft_directory, error), end;
       !error && entry != end; entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    if (!name.starts_with("snapshot-") || name.ends_with(".meta")) continue;
    if (auto checked = check_snapshot(entry->path()); !checked) return checked;
  }
  return {};
}

}  // namespace

Result<void> check_formats(const Path& data_directory) {
  if (auto checked = check_version_file(data_directory / "format-version"); !checked) {
    return checked;
  }
  if (auto checked = check_store(data_directory / "store" / "db"); !checked) return checked;
  return check_snapshots(data_directory / "raft");
}

}  // namespace dkron::recover
