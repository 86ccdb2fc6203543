// Owed work: the real engine, apply rules and advice, without Raft.
//
// For four hours, runs fail, hang and get lost, jobs are held, the scheduler and a pool are paused,
// the leader is lost, and colleagues cancel, resume, catch up and backfill. An operator does only
// what runner::advise_on_owed() says. The simulation fails if a check of OwedWorkload fails, if
// advice is refused or cancels a healthy run, or if the list does not become empty afterwards.
#pragma once

#include <cstdint>
#include <string>

namespace dkron::sim {

// Returns a summary of the history.
std::string simulate_owed(std::uint64_t seed);

}  // namespace dkron::sim
