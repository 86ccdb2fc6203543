// Everything that a running server is known to hold, for a backup without a leader.
//
// A server that was started without a leader has applied what was in its store; which entries of
// its log were committed only a leader tells it. But the log itself shows it for most of them
// (raft::LogContents::certain_index).
#pragma once

#include <memory>
#include <string>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/base/scratch.h"
#include "storage/raft/log/offline_log.h"
#include "storage/store/store.h"

namespace dkron::recover {

// How much of the log a state includes. A backup holds only what is known to be committed, while
// a recovery also applies the entries after that.
enum class LogExtent { Committed, Whole };

// The state of this moment. `live` is the store of the server in `data_directory`, which goes on as
// it was: entries that it has not applied are applied to a copy in recovery.making/, which goes
// with the reader, or with the next start. Blocks on the disk.
Result<std::unique_ptr<store::Reader>> read_committed_state(const store::Store& live,
                                                            const Path& data_directory,
                                                            LogExtent extent);

// The same of a data directory that no server uses. Where the log cannot be read the state on disk
// is all there is, and `*problem` says why.
Result<std::unique_ptr<store::Reader>> read_stopped_state(const Path& data_directory,
                                                          LogExtent extent, std::string* problem);

// A store of its own with everything that a server holds, including the entries that are not known
// to be committed. It is stored in recovery.making/ and removed with this object.
struct StateCopy {
  std::unique_ptr<Scratch> directory;
  std::unique_ptr<store::Store> store;
};
// A copy of the state on disk in `target`, to which no entry of the log has been applied.
Result<std::unique_ptr<store::Store>> open_copy(const Path& data_directory,
                                                const raft::LogContents& log, const Path& target);
// No server may be using the data directory. `log` is its log.
Result<StateCopy> copy_held_state(const Path& data_directory, const raft::LogContents& log);

}  // namespace dkron::recover
