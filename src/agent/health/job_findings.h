// JobFindings: the jobs whose work, pipeline runs or deadlines need attention. It follows the
// changes of jobs, so that a health check does not visit them all. Main loop's thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "coordination/cluster/health/finding.h"
#include "core/state/index/job_index.h"

namespace dkron::agent {

class JobFindings {
 public:
  void load(const state::JobIndex& index);
  void update(const state::JobSummary& job);
  void erase(const std::string& job);

  cluster::Findings findings() const;
  // Only for notify-findings. Status has its own list of owed work, and scripts count its warnings.
  cluster::Findings owed_findings() const;

 private:
  std::set<std::string> failed_roots_;
  std::set<std::string> at_risk_;
  std::set<std::string> missed_;
  std::set<std::string> owing_;
  std::map<std::string, std::uint32_t> uncertain_;  // The owed times that may have run.
};

}  // namespace dkron::agent
