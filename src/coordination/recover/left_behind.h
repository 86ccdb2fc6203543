// What a recovery excluded: raft/left-behind in the recovered data directory.
//
// Until the recovered server has led, it refuses to start while one of these servers has a leader.
// Afterwards it tells them of its recovery epoch, which fences them. The file is removed when the
// cluster has another voter. All calls block on the disk.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "storage/raft/node.h"

namespace dkron::recover {

struct LeftBehind {
  std::vector<raft::Server> servers;
  std::uint64_t taken_index = 0;  // The last entry that the recovery kept.
  // Where this server was before. If it still responds there, this data directory is a copy.
  std::string previous_address{};
  // For the recovery of a fenced server: the epoch that fenced it, which is overruled on purpose.
  std::uint64_t overruled_epoch = 0;
  bool is_final = false;  // The recovered server has led. Release 0.1.0 did not record this.
};

// Durable when it returns.
Result<void> note_left_behind(const Path& raft_directory, const LeftBehind& left_behind);
// Without a file, the result is final and lists no servers.
Result<LeftBehind> read_left_behind(const Path& raft_directory);
void forget_left_behind(const Path& raft_directory);

}  // namespace dkron::recover
