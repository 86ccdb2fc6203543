// Tells a data directory from a file-by-file copy of it, by a file that names its inode. Blocks
// briefly.
#pragma once

#include "lib/base/file.h"

namespace dkron::agent {

// False if the directory has never been claimed.
bool is_copied_directory(const Path& data_directory);
// From now on it is not a copy, but its copies are. A failure is logged.
void claim_directory(const Path& data_directory);

}  // namespace dkron::agent
