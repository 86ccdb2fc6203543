#include "core/state/definitions/node_wait.h"

#include <algorithm>

#include "core/state/definitions/job_rows.h"
#include "domain/model/jobs/job_defaults.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"

namespace dkron::state {

Duration node_window_of(const store::JobDefinition& job) {
  const bool waits = job.on_no_node().empty() && job.has_version12_defaults()
                         ? model::waits_for_node_by_default(
                               !job.parent_job().empty() || !job.parents().empty(), job.schedule(),
                               job.missed_runs().policy() == store::MissedRuns::SKIP)
                         : job.on_no_node() == "wait";
  if (!waits) return Duration(0);
  const Duration window = job.has_missed_runs() ? Duration(job.missed_runs().window_ns())
                                                : model::default_window_of(job);
  return std::min(window, model::Job::kWaitForNodeLimit);
}

Duration node_wait_of(const store::JobDefinition& job) {
  return std::max(Duration(job.wait_for_node_ns()),
                  node_window_of(job) - model::Job::kNodeWindowMargin);
}

Result<bool> may_wait_for_node(const store::Reader& reader, const store::JobDefinition& step,
                               std::uint64_t root_uid) {
  if (step.wait_for_node_ns() > 0) return true;
  DK_ASSIGN(const auto root, find_job_rows(reader, root_uid));
  return root && node_window_of(root->definition) > Duration(0);
}

}  // namespace dkron::state
