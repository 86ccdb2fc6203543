// What follows for the node of a run from its executor's descriptor.
#pragma once

#include "coordination/cluster/peer_table.h"
#include "extensions/executor/registry.h"

namespace dkron::leader {

// An executor that no member has is no reason to pass over a node: the run then fails on the node
// with "executor is not present", as it does in Dkron 4.
inline cluster::ExecutorNeed executor_need(const model::Job& job,
                                           const executor::Registry& executors,
                                           const cluster::PeerTable& peers) {
  const executor::Descriptor* executor = executors.find(job.executor);
  if (executor != nullptr && !executor->is_plugin) {
    return {job.executor, true, executor->is_usable_here && peers.knows_plugin(job.executor)};
  }
  return {.name = job.executor,
          .is_plugin = peers.knows_plugin(job.executor) ||
                       peers.has_plugin(job.tags.value_or(model::StringMap()), job.executor)};
}

// Rewrites the job's executor settings for a Dkron 4 agent.
inline void simplify_settings(model::Job* job, const executor::Registry& executors) {
  const executor::Descriptor* executor = executors.find(job->executor);
  if (executor != nullptr && job->executor_config) executor->simplify(&*job->executor_config);
}

}  // namespace dkron::leader
