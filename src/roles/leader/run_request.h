// Builds the dispatch of an attempt to another node.
#pragma once

#include "coordination/rpc/calls.h"

namespace dkron::leader {

// The attempt's execution before its node has reported anything.
inline model::Execution unstarted_execution(const state::AttemptOpened& attempt) {
  model::Execution execution;
  execution.job_name = attempt.job->name;
  execution.node_name = attempt.node;
  execution.group = attempt.group;
  execution.attempt = attempt.attempt;
  execution.scheduled_at = attempt.scheduled_at;
  return execution;
}

// `last` is the node's last report.
inline rpc::RunRequest make_run_request(const state::AttemptOpened& attempt,
                                        const model::Execution& last,
                                        const raft::Identity& cluster) {
  rpc::RunRequest request{*attempt.job, last,
                          rpc::Launch{.uid = attempt.job->uid,
                                      .fence = attempt.fence,
                                      .scheduled_at = attempt.given_time(),
                                      .cluster_id = cluster.cluster_id,
                                      .journal = attempt.journal,
                                      .recovery_epoch = cluster.recovery_epoch,
                                      .inputs = attempt.inputs,
                                      .origin = attempt.origin,
                                      .pipeline = attempt.pipeline}};
  if (last.started_at.is_zero()) request.execution.started_at = attempt.started_at;
  return request;
}

}  // namespace dkron::leader
