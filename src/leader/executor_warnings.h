// Warnings about a job's executor and its settings, given the nodes that the cluster has now.
// Thread-safe.
#pragma once

#include <string>
#include <vector>

#include "cluster/peer_table.h"
#include "executor/registry.h"
#include "model/job.h"

namespace dkron::leader {

std::vector<std::string> executor_warnings(const model::Job& job,
                                           const executor::Registry& executors,
                                           const cluster::PeerTable& peers);

}  // namespace dkron::leader
