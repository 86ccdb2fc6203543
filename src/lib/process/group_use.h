// What process groups take of the machine, from /proc.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "lib/base/time.h"

namespace dkron::process {

struct GroupUse {
  std::uint64_t bytes = 0;    // Resident.
  Duration cpu{0};            // User and system, also of children that ended and were waited for.
  std::vector<pid_t> strays;  // Descendants outside of the group: a signal to it misses them.
};

// Of each group that is there: its members and all that descends from them. Blocks for as long as
// it takes to look at all processes of the machine; any thread.
std::map<pid_t, GroupUse> measure_groups(const std::set<pid_t>& groups);

}  // namespace dkron::process
