// What the cgroups of this process use, if they or their ancestors limit memory or CPU.
//
// Versions 1 and 2 and their mixture are supported. Reads files, so it may block. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "lib/base/file.h"
#include "lib/base/time.h"

namespace dkron::agent {

struct CgroupUse {
  // What is left under the tightest limit. The page cache counts as free, as in MemAvailable.
  std::optional<std::uint64_t> free_memory_bytes{};
  // The total time for which `cpu_group` has used CPUs, or was throttled on them. That is the
  // cgroup with the lowest CPU quota, or the process's own if there are only other limits.
  std::optional<Duration> cpu_demand{};
  Path cpu_group{};
};

// `root` is the root of the file system.
CgroupUse read_cgroup_use(const Path& root);

// The number after `key` at the start of a line, as in memory.stat and /proc/meminfo.
std::optional<std::uint64_t> read_keyed_number(const Path& file, std::string_view key);

}  // namespace dkron::agent
