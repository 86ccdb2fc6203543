// Backups and drills, checked against docs/reference/backup-rules.md. The real state machine,
// backup writer, retention rules and drill schedule run without Raft, over a temporary directory.
#pragma once

#include <cstdint>
#include <string>

namespace dkron::sim {

// Production fails over, restarts and loses its store, while clones, rehearsed recoveries and
// restored copies use its location with shorter retention. The simulation fails if:
//   - a file is replaced, or is deleted by a cluster that did not write it;
//   - an index that production reports as restorable does not give production's state;
//   - the latest state, without a choice of timeline, is not production's;
//   - a second writer is not reported within a minute, or one is reported that never existed;
//   - files outlive their retention although there was no copy;
//   - the restored state fails the trial run of a drill.
std::string simulate_backup(std::uint64_t seed);

// Three servers run drills while they restart and lose their leader. The simulation fails if:
//   - two drills run at once, or one starts before the interval since a passed one has ended;
//   - the leader drills although a follower sees the backup and nothing has failed;
//   - no drill has finished for several intervals, and a server does not call that overdue;
//   - after the faults, a drill is overdue, or the recorded result is not the latest one.
std::string simulate_drills(std::uint64_t seed);

}  // namespace dkron::sim
