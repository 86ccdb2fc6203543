// The CPU time of the calling thread. It is only for diagnostics, so the simulator leaves it alone.
#pragma once

#include <ctime>

#include "lib/base/time.h"

namespace dkron {

inline Duration thread_cpu_time() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return seconds(time.tv_sec) + nanoseconds(time.tv_nsec);
}

}  // namespace dkron
