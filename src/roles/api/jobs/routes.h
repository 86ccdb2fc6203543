// The routes for job definitions.
#pragma once

#include "roles/api/handlers.h"

namespace dkron::api {

void add_job_list_route(Router& router, const Services& services);
void add_restore_route(Router& router, const Services& services);
void add_single_job_routes(Router& router, const Services& services);
void add_history_routes(Router& router, const Services& services);
void add_hold_routes(Router& router, const Services& services);
void add_executor_routes(Router& router, const Services& services);
void add_notification_routes(Router& router, const Services& services);
void add_plugin_routes(Router& router, const Services& services);
void add_preview_routes(Router& router, const Services& services);
void add_migration_routes(Router& router, const Services& services);
void add_bulk_job_routes(Router& router, const Services& services);
void add_graph_routes(Router& router, const Services& services);

inline void add_job_routes(Router& router, const Services& services) {
  add_job_list_route(router, services);
  add_restore_route(router, services);
  add_single_job_routes(router, services);
  add_history_routes(router, services);
  add_hold_routes(router, services);
  add_executor_routes(router, services);
  add_notification_routes(router, services);
  add_plugin_routes(router, services);
  add_preview_routes(router, services);
  add_migration_routes(router, services);
  add_bulk_job_routes(router, services);
  add_graph_routes(router, services);
}

}  // namespace dkron::api
