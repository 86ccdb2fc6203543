// How `dkron region` and `dkron status` show regions and the plan of a switch.
#pragma once

#include <string>

#include "tools/cli/api_command.h"

namespace dkron::cli {

extern const Table kRegionTable;
extern const Table kRegionServerTable;
// A line about a switch in progress, or nothing.
std::string switch_note(const json::object& federation);
// What follows the table of regions: that note, the servers, and what would make a failover fail.
std::string regions_report(const json::object& federation);
std::string switch_plan_text(const json::object& plan);

}  // namespace dkron::cli
