// For how long a job's scheduled times wait for a node, by docs/reference/run-rules.md.
#pragma once

#include <algorithm>

#include "domain/model/jobs/job.h"

namespace dkron::sim {

inline Duration promised_node_wait(const model::Job& job) {
  const Duration window = job.missed_runs ? job.missed_runs->window : Duration(minutes(1));
  return job.on_no_node == "wait" ? std::max(job.wait_for_node, window - seconds(5))
                                  : job.wait_for_node;
}

}  // namespace dkron::sim
