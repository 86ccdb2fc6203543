// FailedPipelines: the enabled roots that have a pipeline run that needs attention. It follows the
// changes of jobs, so that a health check does not visit them all. Main loop's thread.
#pragma once

#include <set>
#include <string>

#include "coordination/cluster/health/finding.h"
#include "core/state/index/job_index.h"

namespace dkron::agent {

class FailedPipelines {
 public:
  void load(const state::JobIndex& index);
  void update(const state::JobSummary& job);
  void erase(const std::string& job) { roots_.erase(job); }

  cluster::Findings findings() const;

 private:
  std::set<std::string> roots_;
};

}  // namespace dkron::agent
