// How `dkron region` and `dkron status` show regions and the plan of a switch.
#pragma once

#include <string>

#include "tools/cli/api_command.h"

namespace dkron::cli {

// One row for each region, and a line about a switch in progress.
std::string regions_table(const json::object& federation);
// The same, followed by the servers and by what would make a failover fail.
std::string regions_report(const json::object& federation);
std::string switch_plan_text(const json::object& plan);

}  // namespace dkron::cli
