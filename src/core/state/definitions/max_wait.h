// How long the times of a stored job wait for its `needs`. Pure functions, thread-safe.
#pragma once

#include <algorithm>

#include "domain/model/jobs/job_needs.h"
#include "store.pb.h"

namespace dkron::state {

inline Duration max_wait_of(const store::JobDefinition& job, const store::Need& need) {
  const Duration wait(need.max_wait_ns() > 0 ? need.max_wait_ns() : job.max_wait_ns());
  return wait > Duration(0) ? std::min(wait, model::kMaxWaitLimit) : model::kDefaultMaxWait;
}

// 0 for a job without needs.
inline Duration longest_wait_of(const store::JobDefinition& job) {
  Duration longest{0};
  for (const store::Need& need : job.needs()) longest = std::max(longest, max_wait_of(job, need));
  return longest;
}

}  // namespace dkron::state
