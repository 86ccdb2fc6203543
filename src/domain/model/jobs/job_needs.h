// The limits and checks of a job's `needs` and `max_wait`. Pure functions, thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "domain/model/jobs/job.h"

namespace dkron::model {

inline constexpr std::size_t kNeedsLimit = 16;
inline constexpr Duration kNeedWindowLimit = hours(24 * 366);
inline constexpr Duration kMaxWaitLimit = hours(24 * 7);
// Part of the replicated semantics.
inline constexpr Duration kDefaultMaxWait = hours(1);

// `has_times`: the job has scheduled times of its own.
Result<void> validate_needs(const Job& job, bool has_times);

std::vector<std::string> needed_jobs(const Job& job);
// The jobs that must exist before this one can be saved: its parents, and those that it needs.
std::vector<std::string> prerequisites_of(const Job& job);

}  // namespace dkron::model
