// Where a recovery gets the state of a data directory from: the database, or, when that is damaged
// or behind, the checkpoint of a raft snapshot.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "storage/raft/log/offline_log.h"
#include "storage/store/store.h"

namespace dkron::recover {

// The last entry that a state holds; 0: none.
Result<std::uint64_t> read_applied_index(const store::Reader& state);

struct StateSource {
  Path database;  // Empty: there is none, and the log holds everything from its first entry on.
  std::uint64_t applied_index = 0;  // Up to here the database holds what the entries did.
  // What a server that is simply started would stumble over; empty: nothing.
  std::string damage;
};

// The source that holds, together with the log behind it, every entry of the log; each of its
// blocks was read. Corrupt: there is none, and why. Reads only, blocks on the disk.
Result<StateSource> find_state(const Path& data_directory, const raft::LogContents& log);

}  // namespace dkron::recover
