// SnapshotInventory: the automatic snapshots in a location, divided by who wrote them. A plain
// value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/archive/ownership.h"
#include "core/archive/snapshot_destination.h"
#include "core/state/backup/lineage.h"

namespace dkron::archive {

class SnapshotInventory {
 public:
  // `snapshots` are sorted by name, and were listed before the lineage was read.
  SnapshotInventory(std::vector<StoredSnapshot> snapshots, std::uint64_t cluster_id,
                    state::Lineage lineage);

  std::optional<SnapshotFile> newest_own() const;
  // The same, or a later file that is unreadable and so may be the cluster's own.
  std::optional<SnapshotFile> newest_possibly_own() const;
  // The cluster's own snapshots beyond `keep`, oldest first. `saved` names the latest one. If that
  // is the leader's first, those of earlier leaders expire only kWriterSilence after it.
  std::vector<SnapshotFile> expired(std::size_t keep, const Path& saved, Instant now) const;
  // Fails if a file beyond `keep` is unreadable, because such a file never expires.
  Result<void> check_readable(std::size_t keep) const;
  // The latest other cluster that saves snapshots here, if any, assuming that it has the same
  // interval.
  std::vector<OtherWriter> other_writers(Instant now, Duration interval) const;

 private:
  bool is_own(const StoredSnapshot& snapshot) const;
  // Whether another cluster saved it after `since`, and while this one existed.
  bool is_rival(const StoredSnapshot& snapshot, Instant since) const;

  std::vector<StoredSnapshot> snapshots_;  // Newest first.
  std::uint64_t cluster_id_;
  state::Lineage lineage_;
};

}  // namespace dkron::archive
