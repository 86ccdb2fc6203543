// What libraft needs of the kernel and of the file system, checked before it starts.
//
// libraft would fail later instead, and without naming the cause. Blocks on the disk; thread-safe.
#pragma once

#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::raft {

// The error names what is missing and what to do. A full disk is not an error: a server must be
// able to start on one.
Result<void> check_host(const Path& directory);

}  // namespace dkron::raft
