// The routes for runs, executions and their output.
#pragma once

#include "roles/api/handlers.h"
#include "roles/api/history/routes.h"
#include "roles/api/pipelines/routes.h"

namespace dkron::api {

void add_recent_runs_route(Router& router, const Services& services);
void add_execution_routes(Router& router, const Services& services);
void add_ledger_routes(Router& router, const Services& services);
void add_job_run_routes(Router& router, const Services& services);
void add_live_run_routes(Router& router, const Services& services);
void add_bulk_cancel_route(Router& router, const Services& services);

inline void add_run_routes(Router& router, const Services& services) {
  add_recent_runs_route(router, services);
  add_execution_routes(router, services);
  add_ledger_routes(router, services);
  add_job_run_routes(router, services);
  add_live_run_routes(router, services);
  add_bulk_cancel_route(router, services);
  add_run_list_route(router, services);
  add_pipeline_routes(router, services);
}

}  // namespace dkron::api
