// Runs `dkron drill` on a server's backup, as a child process. All calls block.
#pragma once

#include <atomic>
#include <cstddef>
#include <string>
#include <vector>

#include "core/archive/continuous/backup_file.h"
#include "core/state/backup/lineage.h"
#include "domain/config/config.h"

namespace dkron::agent {

// The arguments that select the cluster's own, current backup, whatever else is in the location.
using DrillTarget = std::vector<std::string>;
Result<DrillTarget> find_drill_target(const config::Config& config, const archive::TimelineId& id,
                                      const state::Lineage& lineage,
                                      const std::atomic<bool>& canceled);

// Returns the time of the restored state. An error names no job or secret; the log has the details.
Result<Instant> run_drill_process(const config::Config& config, const DrillTarget& target,
                                  std::size_t jobs, const std::atomic<bool>& canceled);

}  // namespace dkron::agent
