// Incidents from end to end: the real engine, watch, outbox and rules for findings, outages and the
// heartbeat, with three servers and one destination that has its defaults. Jobs break, servers
// fail, leaders change, and the receiver is down, throttles, loses responses or is revoked. The
// checks are in record.h.
#pragma once

#include <cstdint>
#include <string>

namespace dkron::sim {

std::string simulate_incidents(std::uint64_t seed);
// A week in which only rolling restarts happen. Nothing may be sent, and the heartbeat continues.
std::string simulate_quiet_week(std::uint64_t seed);

}  // namespace dkron::sim
