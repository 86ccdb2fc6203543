// The facts about a scheduled time that outlive its entry, and whether they leave work undone.
//
// The old servers of a recovery report their failures late. What counts is when each run was
// launched and each decision was made, and not the order in which the cluster has heard of them.
// The functions that take a reader read the disk: worker threads and the Raft thread only.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/state/owed/owed_rows.h"

namespace dkron::state {

struct TimeFacts {
  std::int64_t undone_at = 0;   // The launch of the run that has left the time undone.
  bool is_repeat = false;       // A user has asked for that run, whatever had happened before.
  std::int64_t success_at = 0;  // The launch of the latest run that has done the same work, or 0.
  std::int64_t decided_at = 0;  // The latest mark or dismissal, or 0.
};

constexpr bool is_settled(const TimeFacts& facts) {
  const std::int64_t latest = std::max(facts.success_at, facts.decided_at);
  return latest != 0 && (!facts.is_repeat || latest > facts.undone_at);
}

// For an entry of one time, which has a run or a pipeline run.
Result<TimeFacts> read_time_facts(const store::Reader& reader, const store::JobState& job,
                                  const OwedEntry& entry);
// Whether the entry is for a repeat that was requested after that run was launched, so that the
// run's success does not close it. It is false before cluster version 12.
Result<bool> is_later_repeat(const store::Reader& reader, const OwedEntry& entry, std::int64_t run);
// When a user has last marked or dismissed the time, or 0.
std::int64_t find_decision(const store::OwedClosures& closures, std::int64_t time);

}  // namespace dkron::state
