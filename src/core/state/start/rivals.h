// Rivals: the runs that a new run of a job must not overlap or overtake (`concurrency`).
//
// They follow from the rows of the runs themselves, so nothing has to be kept in step with them.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/state/changes.h"
#include "core/state/definitions/job_rows.h"

namespace dkron::state {

// A run that keeps others from starting.
struct Holder {
  std::string job_name;    // Empty if it is a run of the same job.
  std::int64_t group = 0;  // 0: the run is still queued.
  bool is_backfill = false;
};

// Where runs in progress allow no further run.
struct Taken {
  std::optional<Holder> everywhere;
  std::map<std::string, Holder> nodes;
};

// A run in the queue of the job or of its concurrency key.
struct QueuedRun {
  std::uint64_t ticket = 0;   // Lower ones go first.
  std::string job_name;       // Empty if it is a run of the same job.
  bool has_turn = false;      // It has left the queue, and is about to be launched.
  bool shares_nodes = false;  // Both jobs count by node, so they may be able to run side by side.
  // Its scheduled time, or when it was triggered. Its ticket is later if the clock went back.
  std::optional<Instant> time{};
};

struct Rivals {
  Taken taken;
  std::vector<QueuedRun> queued;  // By ticket.
  bool has_open_runs = false;     // On any node.
};

// Whether its `concurrency` is `forbid` or `queue`.
bool excludes_others(const store::JobDefinition& definition);
// `state` may be newer than the job's row. Only `forbid` and `queue` take anything.
Result<Rivals> read_rivals(const store::Reader& reader, const store::JobDefinition& definition,
                           const store::JobState& state);
Result<Taken> read_taken(const store::Reader& reader, const store::JobDefinition& definition,
                         const store::JobState& state);
// Replaces the targets that are taken by free ones among `others`, or leaves them out. If none
// remains, returns the run that had taken the first.
std::optional<Holder> avoid_taken_nodes(const Taken& taken, const std::vector<RunTarget>& others,
                                        std::vector<RunTarget>* targets);

// Whether the job's queued time waits for max_active_runs. Other runs then pass it in the queue.
bool waits_for_active_run(const store::JobDefinition& definition, const store::JobState& state);

Result<std::vector<FoundJob>> keyed_jobs(const store::Reader& reader, const std::string& key);
// The job itself, and all that share its concurrency key.
Result<std::vector<FoundJob>> rivals_of(const store::Reader& reader,
                                        const store::JobDefinition& definition,
                                        const store::JobState& state);
// The queued runs of a job whose turn has come.
Result<std::vector<store::FollowUp>> read_turns(const store::Reader& reader, std::uint64_t uid);

// The keys of the rows that list the runs of deleted jobs with this name or concurrency key.
std::vector<std::string> deleted_rival_rows(const std::string& name, const std::string& key);
Result<store::DeletedRuns> find_deleted_rivals(const store::Reader& reader,
                                               const store::JobDefinition& definition);

}  // namespace dkron::state
