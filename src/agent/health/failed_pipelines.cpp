#include "agent/health/failed_pipelines.h"

#include <algorithm>
#include <iterator>

namespace dkron::agent {

void FailedPipelines::load(const state::JobIndex& index) {
  roots_.clear();
  index.visit([this](const state::JobSummary& job) { update(job); });
}

void FailedPipelines::update(const state::JobSummary& job) {
  if (job.has_failed_pipeline && !job.disabled) {
    roots_.insert(job.name);
  } else {
    erase(job.name);
  }
}

cluster::Findings FailedPipelines::findings() const {
  constexpr std::size_t kExampleRoots = 10;
  if (roots_.empty()) return {};
  cluster::Finding finding = cluster::make_finding(
      "pipelines_failed", "",
      std::to_string(roots_.size()) + (roots_.size() == 1 ? " pipeline has" : " pipelines have") +
          " a run that did not succeed");
  std::copy_n(roots_.begin(), std::min(roots_.size(), kExampleRoots),
              std::back_inserter(finding.jobs));
  return {finding};
}

}  // namespace dkron::agent
