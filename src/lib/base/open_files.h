// How many files this program may have open.
#pragma once

#include <sys/resource.h>

namespace dkron {

// Every node, every client and every run is a descriptor. The usual soft limit of 1,024 is meant
// for programs that use select(); it is ours to raise up to the hard one. Gives what it was, for
// the programs that we start.
rlimit raise_open_files_limit();

}  // namespace dkron
