// Warnings about a job's executor and its settings, given the nodes that the cluster has now.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "domain/model/jobs/job.h"
#include "domain/model/jobs/job_review.h"
#include "extensions/executor/registry.h"

namespace dkron::leader {

// Fills in the executor's part of a review. Thread-safe, and may take long.
void review_executor(const model::Job& job, const executor::Registry& executors,
                     model::JobReview* review);

// Main loop's thread.
std::vector<std::string> executor_warnings(const model::Job& job, const model::JobReview& review,
                                           const executor::Registry& executors,
                                           const cluster::PeerTable& peers);

// What the older nodes with the job's tags lack for such a run. Thread-safe.
std::vector<std::string> describe_unmet_needs(const model::Job& job, const needs::RunTraits& run,
                                              const cluster::PeerTable& peers);

// Why a run that started now would find no node, or would fail on any node. If executor_warnings()
// reports the same cause, the texts are equal. Main loop's thread.
std::optional<std::string> find_run_obstacle(const model::Job& job, const model::JobReview& review,
                                             const executor::Registry& executors,
                                             const cluster::PeerTable& peers);

}  // namespace dkron::leader
