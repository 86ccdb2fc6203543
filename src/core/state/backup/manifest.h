// What a raft snapshot of ours consists of: the manifest of a checkpoint (SnapshotManifest in
// proto/store.proto). Pure functions.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "storage/raft/node.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::state {

inline constexpr std::uint32_t kManifestFormat = 1;

// Unsupported for a newer format; Corrupt for everything else that Machine::take_snapshot() does
// not write.
Result<store::SnapshotManifest> parse_manifest(std::string_view bytes);

store::Checkpoint checkpoint_of(const store::SnapshotManifest& manifest);
std::vector<raft::SnapshotFile> files_of(const store::SnapshotManifest& manifest);

}  // namespace dkron::state
