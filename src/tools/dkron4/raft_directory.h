// What the raft library of Dkron 4 keeps in <data-dir>/raft: snapshots and the log behind them.
//
// A directory that has gone through the original's recovery (peers.json) has the same form: one
// more snapshot, with the new servers, and an empty log. Blocks on the disk; reads only.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::dkron4 {

struct Server {
  std::string name;
  std::string address;  // host:port.
};

struct RaftState {
  std::vector<Server> servers;       // Of the last configuration.
  std::uint64_t snapshot_index = 0;  // 0: there is none.
  std::uint64_t last_index = 0;
  std::vector<std::string>
      damaged_snapshots;  // Names of newer ones that were passed over, and why.
};

struct RaftReaders {
  std::function<Result<void>(std::string_view state)> on_snapshot;   // At most once, first.
  std::function<Result<void>(std::string_view command)> on_command;  // In the order of the log.
};

// Corrupt when entries are missing behind the newest snapshot that is whole.
Result<RaftState> read_raft_directory(const Path& directory, const RaftReaders& readers);

}  // namespace dkron::dkron4
