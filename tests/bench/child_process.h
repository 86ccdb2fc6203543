// The programs that the benchmark starts. Those that are still running when the benchmark exits
// are killed, so that a failed measurement leaves no load behind. Main thread only.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <string>
#include <vector>

namespace dkron::bench {

// Prints the message and exits with status 1.
[[noreturn]] void fatal(const std::string& message);

// Starts `command` with `fd` as its descriptor `child_fd`. A failure is fatal.
pid_t start_child(const std::vector<std::string>& command, int fd, int child_fd);
// Returns whether it exited with status 0.
bool wait_for_child(pid_t pid);

// The caller removes it.
std::filesystem::path make_temporary_directory();

}  // namespace dkron::bench
