// What follows for the node of a run from its executor's descriptor.
#pragma once

#include "coordination/cluster/peer_table.h"
#include "core/state/features.h"
#include "extensions/executor/registry.h"

namespace dkron::leader {

inline needs::Needs needs_of_attempt(const state::AttemptOpened& attempt,
                                     const executor::Registry& executors) {
  needs::Needs all = needs::of_run(*attempt.job, needs::traits_of(attempt));
  const executor::Descriptor* executor = executors.find(attempt.job->executor);
  // Dkron 4 has these executors as plugins.
  if (executor != nullptr && executor->since > state::kFirstClusterVersion)
    all.push_back(
        {"the " + executor->name + " executor", needs::Strength::Required, executor->since, true});
  return all;
}

// An executor that no member has is no reason to pass over a node: the run then fails on the node
// with "executor is not present", as it does in Dkron 4.
inline cluster::ExecutorNeed executor_need(const model::Job& job,
                                           const executor::Registry& executors,
                                           const cluster::PeerTable& peers) {
  const executor::Descriptor* executor = executors.find(job.executor);
  if (executor != nullptr && !executor->is_plugin) {
    return {job.executor, executor->since,
            executor->is_usable_here && peers.knows_plugin(job.executor)};
  }
  return {.name = job.executor,
          .is_plugin = peers.knows_plugin(job.executor) ||
                       peers.has_plugin(job.tags.value_or(model::StringMap()), job.executor)};
}

// Rewrites the job's executor settings for a node that supports only `node_version`.
inline void adapt_to_node(model::Job* job, state::ClusterVersion node_version,
                          const executor::Registry& executors) {
  const executor::Descriptor* executor = executors.find(job->executor);
  if (node_version < 4 && executor != nullptr && job->executor_config)
    executor->simplify(&*job->executor_config);
}

}  // namespace dkron::leader
