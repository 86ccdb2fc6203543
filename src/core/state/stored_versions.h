// Whether this build can read a state, judging by its row m/cluster (docs/internals/formats.md).
//
// Pure functions, thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "core/state/features.h"
#include "lib/base/error.h"
#include "lib/base/format_version.h"
#include "store.pb.h"

namespace dkron::state {

// The highest ClusterState.format_version that this build reads.
inline constexpr std::uint64_t kMaxStoreFormat = 1;

// Unsupported if a newer build wrote the state. `subject` names the state in the message.
inline Result<void> check_stored_versions(const store::ClusterState& cluster,
                                          const std::string& subject) {
  if (cluster.format_version() > kMaxStoreFormat) {
    return newer_version(subject, "format version", cluster.format_version(), kMaxStoreFormat);
  }
  if (cluster.cluster_version() > kMaxClusterVersion) {
    return newer_version(subject, "cluster version", cluster.cluster_version(), kMaxClusterVersion);
  }
  return {};
}

}  // namespace dkron::state
