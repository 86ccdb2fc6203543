// Findings in the response to a health check. Pure functions.
#pragma once

#include <string>

#include "coordination/cluster/health/finding.h"
#include "coordination/cluster/health/machine_load.h"
#include "core/archive/continuous/status.h"
#include "lib/base/time.h"

namespace dkron::v1 {
class NodeReport;
}

namespace dkron::cluster {

void write_report(const Findings& findings, Instant now, v1::NodeReport* report);

// Limits and escapes the texts. `agent` is empty for a server; an agent reports only on itself.
Findings read_report(const v1::NodeReport& report, const std::string& agent);

void write_backup_status(const archive::BackupStatus& status, v1::NodeReport* report);
archive::BackupStatus read_backup_status(const v1::NodeReport& report);

void write_loads(const MachineLoads& loads, v1::NodeReport* report);
MachineLoads read_loads(const v1::NodeReport& report, const std::string& agent);

}  // namespace dkron::cluster
