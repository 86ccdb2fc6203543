// A takeover while the link is only cut: two sites, each with the real leader and its own agents.
//
// The old site runs the jobs until it is fenced. Then its server reports before or after the
// resume, or only its agents return, hours after the takeover. Reports meet failovers and refused
// proposals. The simulation fails if:
//   - both sites launch a scheduled time, or, after a timely report, a child for the same parent;
//   - catch-up lists a time that has run as missed, or, after the report, as "may have run";
//   - times that have run and are not reported are no finding, or a dismissal does not end it;
//   - a run that succeeded in the old site is not recorded as a success after the report;
//   - a time of the pause after the fencing does not run, although the report came in time;
//   - the state breaks an invariant.
#pragma once

#include <cstdint>
#include <string>

namespace dkron::sim {

// Returns a summary of the history.
std::string simulate_cut_link(std::uint64_t seed);

}  // namespace dkron::sim
