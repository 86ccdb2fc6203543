// Whether a job of Dkron 4 will run on the target, and what will differ.
//
// The target decides what it accepts and what it can run. This file adds only what follows from the
// rules of Dkron 4. It changes nothing.
#pragma once

#include <string>
#include <vector>

#include "tools/migrate/job_trees.h"
#include "tools/migrate/rest_cluster.h"

namespace dkron::migrate {

struct Finding {
  std::string job;
  bool runs = false;
  std::vector<std::string> notes{};  // Why it will not run, and what differs.
};

// For each tree, the findings of its jobs in the same order.
Result<std::vector<std::vector<Finding>>> check_trees(const Forest& forest, RestCluster& target);

// False if a job of the tree that runs on the source would not run on the target.
bool may_move(const Tree& tree, const std::vector<Finding>& findings);

// Fails if both addresses lead to the same cluster, where a cutover would stop every job.
Result<void> check_distinct(RestCluster& source, RestCluster& target);

// Where this cluster treats the job differently from Dkron 4.
std::vector<std::string> differences(const model::Job& job, Instant now);

// Adds how to fix a definition that Dkron 4 stores and the target refuses with `error`.
std::string with_advice(const std::string& error);

}  // namespace dkron::migrate
