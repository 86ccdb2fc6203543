#include "core/archive/snapshot_inventory.h"

#include <algorithm>
#include <utility>

#include "lib/base/assert.h"

namespace dkron::archive {

SnapshotInventory::SnapshotInventory(std::vector<StoredSnapshot> snapshots,
                                     std::uint64_t cluster_id, state::Lineage lineage)
    : snapshots_(std::move(snapshots)), cluster_id_(cluster_id), lineage_(std::move(lineage)) {
  std::ranges::reverse(snapshots_);
}

bool SnapshotInventory::is_own(const StoredSnapshot& snapshot) const {
  const auto& meta = snapshot.meta;
  if (!meta || meta->cluster_id != cluster_id_ || !lineage_.contains(meta->tenure, meta->index))
    return false;
  if (meta->tenure != 0 || lineage_.current().id() == 0) return true;
  // This may be an upgraded copy of a cluster that still runs an earlier release.
  return meta->time <
         Instant::from_unix_nanos(lineage_.tenures().list(1).began_at_ns()) + seconds(2);
}

bool SnapshotInventory::is_rival(const StoredSnapshot& snapshot, Instant since) const {
  const Instant began_at = lineage_.began_at();
  return snapshot.meta && !is_own(snapshot) && !began_at.is_zero() &&
         snapshot.meta->time > std::max(since, began_at);
}

std::optional<SnapshotFile> SnapshotInventory::newest_own() const {
  for (const StoredSnapshot& snapshot : snapshots_) {
    if (is_own(snapshot)) return snapshot.file;
  }
  return std::nullopt;
}

std::optional<SnapshotFile> SnapshotInventory::newest_possibly_own() const {
  for (const StoredSnapshot& snapshot : snapshots_) {
    if (!snapshot.meta || is_own(snapshot)) return snapshot.file;
  }
  return std::nullopt;
}

std::vector<SnapshotFile> SnapshotInventory::expired(std::size_t keep, const Path& saved,
                                                     Instant now) const {
  DK_ASSERT(keep > 0);
  const Instant recently = now - kInheritedFilesTime;
  const store::Tenure& leader = lineage_.current();
  // At this leader's first snapshot, that of a production may be just about to follow.
  const bool has_shown_itself = std::ranges::any_of(snapshots_, [&](const StoredSnapshot& one) {
    return is_own(one) && one.meta->tenure == leader.id() &&
           (one.file.path.filename() != saved || now - one.meta->time >= kWriterSilence);
  });
  const Duration age = std::chrono::abs(now - Instant::from_unix_nanos(leader.began_at_ns()));
  const bool is_new_leader = !has_shown_itself || age < kNewLeaderTime;
  std::vector<SnapshotFile> files;
  std::size_t count = 1;
  bool has_copy = false;
  for (const StoredSnapshot& snapshot : snapshots_) {
    // What earlier leaders saved before this one may be part of the copy's history too.
    has_copy |= is_rival(snapshot, Instant()) && snapshot.meta->cluster_id == cluster_id_;
    // Others than the saved one may have later times, from a clock that was ahead.
    if (!is_own(snapshot) || snapshot.file.path.filename() == saved || ++count <= keep) continue;
    const bool is_shared = (has_copy || is_new_leader) && snapshot.meta->tenure != leader.id();
    if (!is_shared && lineage_.inherited_at(snapshot.meta->index) < recently)
      files.push_back(snapshot.file);
  }
  std::ranges::reverse(files);
  return files;
}

Result<void> SnapshotInventory::check_readable(std::size_t keep) const {
  for (std::size_t i = keep; i < snapshots_.size(); ++i) {
    if (snapshots_[i].meta) continue;
    return fail(ErrorCode::Corrupt,
                snapshots_[i].file.path.string() +
                    " cannot be read, so it may be another cluster's; delete it if it is not");
  }
  return {};
}

std::vector<OtherWriter> SnapshotInventory::other_writers(Instant now, Duration interval) const {
  for (const StoredSnapshot& snapshot : snapshots_) {
    if (!is_rival(snapshot, now - interval - kWriterSilence)) continue;
    return {
        OtherWriter{snapshot.file.path.filename(), snapshot.meta->written_by, snapshot.meta->time}};
  }
  return {};
}

}  // namespace dkron::archive
