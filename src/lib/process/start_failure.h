// Why a process could not be started, in words that name what is really missing.
//
// The kernel gives one errno for many causes: ENOENT may mean the program, the interpreter of a
// script or the loader of a binary. A text begins as in Go's os/exec, and the cause follows if the
// files show it. Looks at the file system and may block; thread-safe.
#pragma once

#include <string>

#include "lib/process/launch.h"
#include "lib/process/start.h"

namespace dkron::process {

// Go's words for an errno: those of the C library in lower case.
std::string go_error_text(int errno_value);
// "fork/exec /bin/x: permission denied"
std::string fork_exec_text(const std::string& path, int errno_value);

std::string explain_start_failure(const Prepared& prepared, StartFailure failure);

}  // namespace dkron::process
