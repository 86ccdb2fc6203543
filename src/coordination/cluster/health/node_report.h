// Findings in the response to a health check. Pure functions.
#pragma once

#include <string>

#include "coordination/cluster/health/finding.h"
#include "lib/base/time.h"

namespace dkron::v1 {
class NodeReport;
}

namespace dkron::cluster {

void write_report(const Findings& findings, Instant now, v1::NodeReport* report);

// Limits and escapes the texts. `agent` is empty for a server; an agent reports only on itself.
Findings read_report(const v1::NodeReport& report, const std::string& agent);

}  // namespace dkron::cluster
