// Busy pipelines: the real leader, apply rules and agents, without Raft.
//
// Users resume, mark, cancel, replay and backfill runs, and edit and delete their steps. Meanwhile
// the leader fails over, agents are lost, the scheduler is paused, snapshots are restored, and the
// cluster is recovered. The simulation fails if a promise of PipelineWatch or an invariant is
// broken, or if a pipeline run never ends.
#pragma once

#include <cstdint>
#include <string>

namespace dkron::sim {

// Checks only `promise`, unless that is empty. Returns a summary of the history.
std::string simulate_pipelines(std::uint64_t seed, const std::string& promise);

}  // namespace dkron::sim
