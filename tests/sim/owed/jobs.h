// The jobs of the simulation of owed work.
#pragma once

#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "lib/base/random.h"

namespace dkron::sim {

inline constexpr const char* kOwedPool = "database";
// The operator and the colleagues leave it alone.
inline constexpr const char* kPollerJob = "poller";

// A job with a schedule, and its steps.
struct JobFamily {
  std::vector<model::Job> jobs;  // Parents come first.
  Duration period{0};

  const model::Job& root() const { return jobs.front(); }
  bool owes_each_time() const { return root().must_succeed == "each"; }
  // Families that can wait for each other have the same one.
  const std::string& lane() const {
    return root().concurrency_key.empty() ? root().name : root().concurrency_key;
  }
};

std::vector<JobFamily> draw_job_families(Random& random);

}  // namespace dkron::sim
