// The apply rules of the cluster itself, its scheduler and its nodes.
#pragma once

#include <string>
#include <vector>

#include "core/state/txn.h"

namespace dkron::state {

// apply_cluster.cpp
Result<Outcome> apply_init_cluster(Txn& txn, const store::InitClusterCommand& command);
Result<Outcome> apply_record_recovery(Txn& txn, const store::RecordRecoveryCommand& command);
Result<Outcome> apply_set_pause(Txn& txn, const store::SetPauseCommand& command);
Result<Outcome> apply_set_cluster_version(Txn& txn, const store::SetClusterVersionCommand& command);

// apply_nodes.cpp
Result<void> prepare_set_node_drain(const PrepareContext& context,
                                    store::SetNodeDrainCommand* command);
Result<Outcome> apply_set_node_drain(Txn& txn, const store::SetNodeDrainCommand& command);
bool is_drained(const store::DrainedNodes& nodes, const std::string& name);
// Refuses nodes that the proposer chose before it learned that they are drained.
Result<Outcome> check_not_drained(Txn& txn, const std::vector<RunTarget>& targets,
                                  const std::vector<RunTarget>& others);
Result<Outcome> refuse_without_target(Txn& txn, const std::string& job_name);
Result<void> prepare_set_fenced_server(const PrepareContext& context,
                                       store::SetFencedServerCommand* command);
Result<Outcome> apply_set_fenced_server(Txn& txn, const store::SetFencedServerCommand& command);

// apply_regions.cpp
Result<Outcome> apply_update_regions(Txn& txn, const store::UpdateRegionsCommand& command);
Result<void> prepare_switch_region(const PrepareContext& context, store::Regions::Switch* command);
Result<Outcome> apply_switch_region(Txn& txn, const store::Regions::Switch& command);
Result<void> recover_regions(Txn& txn, const store::Recovery& recovery);
// False unless a recovery left a region of that name without servers.
Result<bool> forget_lost_region(Txn& txn, const std::string& name);

// apply_scheduler.cpp
Result<Outcome> apply_record_backlog(Txn& txn, const store::SchedulerBacklog& backlog);
Result<void> record_takeover(Txn& txn, const store::Time& at);
Result<void> prepare_pause_scheduler(const PrepareContext& context,
                                     store::PauseSchedulerCommand* command);
Result<void> prepare_resume_scheduler(const PrepareContext& context,
                                      store::ResumeSchedulerCommand* command);
Result<Outcome> apply_pause_scheduler(Txn& txn, const store::PauseSchedulerCommand& command);
Result<Outcome> apply_resume_scheduler(Txn& txn, const store::ResumeSchedulerCommand& command);

}  // namespace dkron::state
