// Whether this machine's clock may not have been set since it booted. Thread-safe.
//
// Servers that boot together can all be behind until NTP has stepped their clocks, so their
// agreement alone does not prove the time.
#pragma once

#include "lib/base/time.h"

namespace dkron::agent {

struct MachineClock {
  Instant now;
  Duration uptime{0};
  bool is_synchronized = false;  // As the kernel reports it.
};
MachineClock read_machine_clock(Instant now);

bool may_be_unset(const MachineClock& clock);

}  // namespace dkron::agent
