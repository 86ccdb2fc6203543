// The mark of a fenced server: raft/fenced in its data directory.
//
// A server is fenced when it learns of a later recovery epoch than its own. The mark outlives the
// process, so the server never leads again with this data, even while the recovered cluster is
// unreachable. A rejoin or a new recovery moves it to the backup with the rest of raft/. The file
// functions block on the disk.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/base/time.h"
#include "storage/raft/node.h"

namespace dkron::recover {

struct Fence {
  std::uint64_t epoch = 0;  // The later one.
  Instant since{};
  std::vector<raft::Server> servers{};  // Of that epoch, as last seen.
  std::string own_address{};            // The RPC address of this server when it was fenced.
};

// Durable when it returns.
Result<void> write_fence(const Path& data_directory, const Fence& fence);
// Nullopt: the server is not fenced.
Result<std::optional<Fence>> read_fence(const Path& data_directory);

// Why the server refuses to work, and what the operator can do.
std::string describe(const Fence& fence);

}  // namespace dkron::recover
