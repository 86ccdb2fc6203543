// Measures the reports of `finish_by` against what really happened (docs/deadlines.md).
//
// Nightly pipelines run in Berlin across both changes of daylight saving time. Durations vary by
// 20 %, and steps fail, hang and are held, through failovers, pauses and outages. It fails unless:
//
//   - every missed deadline is reported once, within a minute of having a leader, and no other;
//   - no deadline gets two warnings, unless a release before its scheduled time withdrew the first;
//   - a hold warns within a minute, and nothing else warns before the scheduled time;
//   - of the misses whose cause came over ten minutes earlier, 90 % had a warning by then;
//   - under 5 % of the deadlines that were met got a warning.
#pragma once

#include <cstdint>
#include <string>

namespace dkron::sim {

// Returns the figures.
std::string simulate_deadlines(std::uint64_t seed);

}  // namespace dkron::sim
