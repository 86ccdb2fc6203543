// Draws valid jobs that combine all settings in the table of job fields.
//
// Each setting has a generator, and every simulation fails while one is missing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "domain/model/jobs/job.h"
#include "lib/base/random.h"

namespace dkron::sim {

struct JobContext {
  std::size_t number = 0;  // Its parents have lower numbers.
  std::string mark;        // Identifies the write.
  Instant now;
  std::uint64_t cluster_version = 1;  // Newer fields keep their defaults.
  bool shares_one_key = false;        // See Scenario.
};

std::string job_name(std::size_t number);
model::Job random_job(Random& random, const JobContext& context);
// False if the job's tags match no node of any simulation.
bool can_find_node(const model::Job& job);

// Fails unless generators and settings correspond, and each setting occurs in valid jobs.
void check_job_generators();

// The max-running-jobs of a simulated node.
inline std::uint32_t node_limit(const std::string& node) {
  return node == "node2" ? 12 : 0;
}

}  // namespace dkron::sim
