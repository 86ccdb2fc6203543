// For how long a job's scheduled times wait for a node, by docs/reference/run-rules.md.
#pragma once

#include <algorithm>

#include "domain/model/jobs/job.h"

namespace dkron::sim {

inline bool promises_node_wait(const model::Job& job) {
  if (!job.on_no_node.empty() || job.has_former_defaults) return job.on_no_node == "wait";
  return !job.is_child() && job.schedule != "@manually" &&
         !(job.missed_runs && job.missed_runs->policy == model::MissedPolicy::Skip);
}

inline Duration promised_node_wait(const model::Job& job) {
  const Duration window = job.missed().window;
  return promises_node_wait(job) ? std::max(job.wait_for_node, window - seconds(5))
                                 : job.wait_for_node;
}

}  // namespace dkron::sim
