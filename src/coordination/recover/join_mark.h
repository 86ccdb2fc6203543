// The mark of a server that a recovery has reset: the file joins-only in its data directory.
//
// Its lines are a fixed sentence, a gossip address that may be empty, and optionally a cluster ID
// and a recovery epoch. It holds until the server has an identity. The file functions block.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::recover {

inline constexpr const char* kJoinsOnly = "joins-only";

struct JoinTarget {
  std::string gossip_address{};  // Of a member of the cluster, if one is known.
  // A leader of this cluster with an earlier epoch is about to be fenced, and would take the server
  // with it.
  std::uint64_t cluster_id = 0;
  std::uint64_t min_epoch = 0;

  Result<void> check_leader(std::uint64_t leader_cluster_id, std::uint64_t leader_epoch) const;
};

Result<void> write_join_mark(const Path& directory, const JoinTarget& target);
// Whether the mark holds: no leader has added the server yet.
bool joins_only(const Path& data_directory);
// Empty unless the mark holds.
JoinTarget read_join_target(const Path& data_directory);

}  // namespace dkron::recover
