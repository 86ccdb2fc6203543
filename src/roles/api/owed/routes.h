// The routes for the list of owed work.
#pragma once

#include "roles/api/handlers.h"

namespace dkron::api {

void add_owed_list_route(Router& router, const Services& services);
void add_owed_change_routes(Router& router, const Services& services);
void add_mark_route(Router& router, const Services& services);

// For a write: `handler` runs on a worker thread once this server has caught up with the leader,
// provided that the cluster has the list.
RouteHandler owed_write_handler(const Services& services, Handler handler);

inline void add_owed_routes(Router& router, const Services& services) {
  add_owed_list_route(router, services);
  add_owed_change_routes(router, services);
  add_mark_route(router, services);
}

}  // namespace dkron::api
