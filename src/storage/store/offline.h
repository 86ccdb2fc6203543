// A database that this process does not keep open: read, and verified, without a changed byte.
//
// `database` is <store>/db or the directory of a checkpoint. When another process writes it, the
// answer is a moment's view, or an error because files went meanwhile. Blocks on the disk.
#pragma once

#include <memory>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "storage/store/store.h"

namespace dkron::store {

// NotFound: there is no database.
Result<std::unique_ptr<Reader>> open_offline(const Path& database);

// Reads every block and compares its checksum; Corrupt says where one differs. It skips a table
// that this process has found intact in the last minutes, under any of its names.
Result<void> verify_offline(const Path& database);

// Makes `copy`, which shares the tables with `database` (hard links, where the file system has
// them). Nobody may write `database` meanwhile. Durable when it returns.
Result<void> copy_offline(const Path& database, const Path& copy);

// One file of such a copy.
Result<void> link_or_copy(const Path& from, const Path& to);

}  // namespace dkron::store
