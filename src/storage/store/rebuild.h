// The steps that rebuild the database of a closed store from its checkpoints and the Raft log.
//
// The old database is kept as <directory>/db.aside until the next rebuild: if the logs of all
// servers were reverted, it is the last copy of what they lack. After a crash at any step, the
// store has the old database, none, or a prefix of the log, and a server can start from each.
// Blocks on the disk.
#pragma once

#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::store {

// `directory` is that of Store::open(), which then creates an empty database.
Result<void> set_database_aside(const Path& directory);
// Undoes set_database_aside(). A failure is logged.
void put_database_back(const Path& directory);
Path aside_database_path(const Path& directory);

}  // namespace dkron::store
