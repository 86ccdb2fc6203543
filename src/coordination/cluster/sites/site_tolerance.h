// Which sites the cluster can lose. A site is the voters with the same datacenter. Pure functions.
#pragma once

#include <vector>

#include "coordination/cluster/health/assessment.h"

namespace dkron::cluster {

// In the order of their names. A voter whose datacenter is unknown belongs to no site.
std::vector<SiteHealth> assess_sites(const std::vector<ServerHealth>& servers);

// Judges the layout, as if all voters were up: those that are down have their own findings.
Findings check_site_layout(std::vector<ServerHealth> servers);

}  // namespace dkron::cluster
