// The identity of a data directory, kept in <data-dir>/identity.json beside raft/:
//
//   {"node_name": "server1", "cluster_id": "1234567890123456789", "recovery_epoch": "0",
//    "is_founding": true,
//    "initial_voters": [{"node_name": "server1", "address": "10.0.0.1:6868", "directory_id": "7"}]}
//
// The numbers are texts because they exceed 2^53. The file is written before the first raft
// file, and never used without a check of the name: a server under another name is another voter.
//
// `is_founding` stands in it from the decision to found a group until libraft's first log is on
// disk; libraft does not run before it is gone. So a start that finds it may throw away what there
// is of that log and found the group again, and a start that does not find it never founds: an
// empty log then means a server that waits to be added by the leader of its cluster.
//
// `initial_voters` is written together with `is_founding`, so a repeated bootstrap writes the same
// first log. It is kept until the other voters have that log too. A recovery voids it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lib/base/file.h"
#include "storage/raft/node.h"

namespace dkron::raft {

struct StoredIdentity {
  Identity identity;
  bool is_founding = false;
};

// Nullopt: there is no such file.
Result<std::optional<StoredIdentity>> read_identity(const Path& raft_directory);
// Conflict: the data of a Dkron 4 server lie here, and this program has never worked with them.
Result<void> check_not_of_dkron4(const Path& raft_directory);
// The same as read_identity(); Conflict when the stored node name is another one.
Result<std::optional<StoredIdentity>> read_identity(const Path& raft_directory,
                                                    const std::string& node_name);
// Durable when it returns.
Result<void> write_identity(const Path& raft_directory, const StoredIdentity& stored);

// Also drops the list when no voter has a directory_id any more.
void clear_directory_id(const std::string& node_name, Identity* identity);

// `cluster_id` 0: a random one.
Identity new_identity(const std::string& node_name, std::uint64_t cluster_id);

}  // namespace dkron::raft
