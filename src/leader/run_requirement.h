// What a job needs of the node that runs it: the newest of its fields and its executor.
#pragma once

#include "executor/registry.h"
#include "state/features.h"

namespace dkron::leader {

inline state::Requirement run_requirement(const model::Job& job,
                                          const executor::Registry& executors) {
  state::Requirement highest = state::requirement_to_run(job);
  const executor::Descriptor* executor = executors.find(job.executor);
  if (executor != nullptr && executor->since > highest.version)
    highest = {executor->since, "the " + executor->name + " executor"};
  return highest;
}

// Rewrites the job's executor settings for a node that supports only `node_version`.
inline void adapt_to_node(model::Job* job, state::ClusterVersion node_version,
                          const executor::Registry& executors) {
  const executor::Descriptor* executor = executors.find(job->executor);
  if (node_version < 4 && executor != nullptr && job->executor_config)
    executor->simplify(&*job->executor_config);
}

}  // namespace dkron::leader
