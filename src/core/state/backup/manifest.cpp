#include "core/state/backup/manifest.h"

#include <algorithm>

#include "lib/base/format_version.h"

namespace dkron::state {

Result<store::SnapshotManifest> parse_manifest(std::string_view bytes) {
  store::SnapshotManifest manifest;
  if (!manifest.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return fail(ErrorCode::Corrupt, "the snapshot's manifest cannot be decoded");
  }
  if (manifest.format() > kManifestFormat) {
    return newer_version("the snapshot", "format version", manifest.format(), kManifestFormat);
  }
  if (manifest.format() == 0)
    return fail(ErrorCode::Corrupt, "the snapshot's manifest has no format version");
  // The name becomes a path: only what we make ourselves is taken.
  const std::string& name = manifest.checkpoint();
  const bool plain =
      !name.empty() && name.size() <= 32 &&
      std::all_of(name.begin(), name.end(), [](char c) { return c >= '0' && c <= '9'; });
  if (!plain)
    return fail(ErrorCode::Corrupt, "the snapshot's manifest has an invalid checkpoint name");
  for (const auto& file : manifest.files()) {
    const bool odd =
        file.name().empty() || file.name().find('/') != std::string::npos || file.name()[0] == '.';
    if (odd) return fail(ErrorCode::Corrupt, "the snapshot's manifest has an invalid file name");
  }
  return manifest;
}

store::Checkpoint checkpoint_of(const store::SnapshotManifest& manifest) {
  store::Checkpoint checkpoint{manifest.checkpoint(), {}};
  for (const auto& file : manifest.files()) {
    checkpoint.files.push_back({file.name(), file.size_bytes()});
  }
  return checkpoint;
}

std::vector<raft::SnapshotFile> files_of(const store::SnapshotManifest& manifest) {
  std::vector<raft::SnapshotFile> files;
  for (const auto& file : manifest.files()) {
    files.push_back({file.name(), file.size_bytes(), store::Store::is_immutable(file.name())});
  }
  return files;
}

}  // namespace dkron::state
