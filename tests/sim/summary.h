// Summary: what happened in a simulation, in numbers.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/time.h"

namespace dkron::sim {

struct Summary {
  Duration simulated{0};
  std::uint64_t entries = 0;
  std::uint64_t launches = 0;
  std::uint64_t skips = 0;
  std::uint64_t misses = 0;
  std::uint64_t refusals = 0;
  std::uint64_t runs = 0;
  std::uint64_t catch_ups = 0;
  std::uint64_t pool_runs = 0;
  std::uint64_t backfill_runs = 0;
  std::uint64_t restores = 0;
  std::uint64_t moves = 0;
  std::uint64_t lost = 0;
  std::uint64_t most_waiting = 0;
  std::uint64_t requests = 0;
  std::uint64_t crashes = 0;
  std::uint64_t agent_crashes = 0;
  std::uint64_t terms = 0;  // With a leader.
  std::uint64_t partitions = 0;
  std::uint64_t installed_snapshots = 0;
  std::uint64_t group_changes = 0;
  std::uint64_t switches = 0;
  std::uint64_t clock_steps = 0;
  std::uint64_t fingerprint = 0;  // Of one history.

  Summary& operator+=(const Summary& other);
};
std::string describe(const Summary& summary);  // Without the time.

}  // namespace dkron::sim
