// /v1/regions: the status of the standby regions, and the planned switch.
#pragma once

#include <string>

#include "coordination/cluster/regions/region_monitor.h"
#include "roles/api/cluster/routes.h"

namespace dkron::api {

std::string regions_json(const cluster::RegionStatus& status, const auth::Principal& caller);

}  // namespace dkron::api
