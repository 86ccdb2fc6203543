// The jobs whose definitions differ between a fenced server and the cluster that fenced it.
// Pure functions.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "lib/base/error.h"

namespace dkron::recover {

// Of the differences that are listed, and of the jobs in one merge.
inline constexpr std::size_t kJobDiffLimit = 1'000;

// Both jobs are definitions only: their counters, times and revisions are cleared.
struct JobDifference {
  std::string name;
  std::optional<model::Job> fenced;
  std::optional<model::Job> cluster;
  std::vector<std::string> fields;  // That differ, if both sides have the job.
};

struct JobDiff {
  std::string fenced_server;
  std::vector<JobDifference> differences;  // By name.
};

std::vector<JobDifference> compare_jobs(const std::vector<model::Job>& fenced,
                                        const std::vector<model::Job>& cluster);

// The fenced side's definitions of the named jobs, parents before their children.
// NotFound or InvalidArgument: a name has nothing to merge.
Result<std::vector<model::Job>> select_for_merge(const JobDiff& diff,
                                                 const std::vector<std::string>& names);

// Jobs that only the cluster has come last, so that the limit hides them first.
std::string to_json(const JobDiff& diff);

}  // namespace dkron::recover
