#include "agent/health/unset_clock.h"

#include <sys/sysinfo.h>
#include <sys/timex.h>

namespace dkron::agent {
namespace {

// A machine that is still unsynchronized after this long probably has no NTP.
constexpr Duration kTimeToSynchronize = minutes(5);
// No release of dkron is older.
constexpr Instant kEarliestTrueTime = Instant::from_unix(1'767'225'600);  // 2026-01-01

}  // namespace

MachineClock read_machine_clock(Instant now) {
  struct sysinfo machine{};
  timex status{};
  const int state = ntp_adjtime(&status);  // Without modes, it only reads.
  return {now, sysinfo(&machine) == 0 ? seconds(machine.uptime) : kTimeToSynchronize,
          state != -1 && state != TIME_ERROR};
}

bool may_be_unset(const MachineClock& clock) {
  return clock.now < kEarliestTrueTime ||
         (!clock.is_synchronized && clock.uptime < kTimeToSynchronize);
}

}  // namespace dkron::agent
