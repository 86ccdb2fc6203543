// The routes for pipeline runs.
#pragma once

#include "roles/api/handlers.h"

namespace dkron::api {

void add_pipeline_read_routes(Router& router, const Services& services);
void add_pipeline_change_routes(Router& router, const Services& services);

inline void add_pipeline_routes(Router& router, const Services& services) {
  add_pipeline_read_routes(router, services);
  add_pipeline_change_routes(router, services);
}

}  // namespace dkron::api
