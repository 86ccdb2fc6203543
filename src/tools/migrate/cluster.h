// Cluster: what a migration needs of the Dkron 4 cluster (the source) and of this one (the target).
//
// Calls block. After an error, a write may or may not have taken effect. One thread.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "lib/base/error.h"

namespace dkron::migrate {

class Cluster {
 public:
  virtual ~Cluster() = default;

  // With its counters, status, last times and next scheduled time.
  virtual Result<std::optional<model::Job>> find_job(const std::string& name) = 0;
  // Creates or replaces the definition. Unlike a toggle, it can be repeated.
  virtual Result<void> save_job(const model::Job& job) = 0;
  // Includes those that are running. Empty for an unknown job.
  virtual Result<std::vector<model::Execution>> executions(const std::string& name) = 0;
  virtual Result<std::set<std::string>> running_jobs() = 0;
  // By the cluster's own clock.
  virtual Instant now() = 0;
};

enum class Counting {
  Raise,  // The counters are raised to those of the source.
  Add,    // The job has run here too, so each execution that is new adds one.
};

class Target : public Cluster {
 public:
  virtual Result<void> delete_job(const std::string& name) = 0;
  // `job` is the source's. `executions` have finished and are ordered by group and attempt.
  virtual Result<void> import_history(const model::Job& job,
                                      const std::vector<model::Execution>& executions,
                                      Counting counting) = 0;
  // Enables a disabled job for all its scheduled times after `after`, even those that have passed.
  virtual Result<void> enable_after(const model::Job& job, Instant after) = 0;
  // When the job's definition was last changed. Zero if that is not known.
  virtual Result<Instant> changed_at(const std::string& name) = 0;
};

}  // namespace dkron::migrate
