// Refuses a data directory that a newer build wrote (docs/internals/formats.md).
//
// Changes no file and takes no lock, so a server may be using the directory. Blocks on the disk.
#pragma once

#include <cstdint>

#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::recover {

// The highest number in <data-dir>/format-version that this build accepts. No file means 1.
inline constexpr std::uint64_t kDataDirectoryFormat = 1;

// Unsupported: format-version, the store or a Raft snapshot is newer than this build. Corrupt:
// format-version holds no version. A directory, store or snapshot that is missing or damaged is Ok
// here; the code that opens it reports that.
Result<void> check_formats(const Path& data_directory);

}  // namespace dkron::recover
