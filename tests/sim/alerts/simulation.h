// The real leader and its Courier, with receivers that fail, throttle and lose their responses, and
// with failovers, recoveries, a pause, a deleted job and retries by a user. The rules come from
// "The queue" in docs/reference/incidents.md:
//
//  1. Every committed failure reaches the job's own webhook, or else that of the servers.
//  2. A failure that arrives again has the same ID, also within a digest.
//  3. A leader sends nothing to a receiver before its Retry-After has passed.
//  4. A recovery never arrives before the failure that it follows.
//  5. When all is well, the queue becomes empty and no destination is listed as failing.
#pragma once

#include <cstdint>
#include <string>

namespace dkron::sim {

std::string simulate_alerts(std::uint64_t seed);

}  // namespace dkron::sim
