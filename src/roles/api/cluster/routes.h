// The routes for membership, health, the scheduler and recovery.
#pragma once

#include "roles/api/handlers.h"

namespace dkron::api {

void add_scheduler_routes(Router& router, const Services& services);
void add_node_routes(Router& router, const Services& services);
void add_status_routes(Router& router, const Services& services);
void add_cluster_health_route(Router& router, const Services& services);
void add_cluster_version_route(Router& router, const Services& services);
void add_peer_routes(Router& router, const Services& services);
void add_health_routes(Router& router, const Services& services);
void add_keyring_routes(Router& router, const Services& services);
void add_region_routes(Router& router, const Services& services);
void add_recovery_routes(Router& router, const Services& services);
void add_online_recovery_routes(Router& router, const Services& services);

inline void add_cluster_routes(Router& router, const Services& services) {
  add_scheduler_routes(router, services);
  add_node_routes(router, services);
  add_status_routes(router, services);
  add_cluster_health_route(router, services);
  add_cluster_version_route(router, services);
  add_peer_routes(router, services);
  add_health_routes(router, services);
  add_keyring_routes(router, services);
  add_region_routes(router, services);
  add_recovery_routes(router, services);
  add_online_recovery_routes(router, services);
}

}  // namespace dkron::api
