// Routes that need all jobs wait while a starting server loads them, without taking a worker.
#pragma once

#include <string>

#include "roles/api/services.h"

namespace dkron::api {

// As Router::add(). If a request waits too long, or too many do, the handler is called anyway, and
// must fail with JobIndex::check_loaded().
void add_route_across_jobs(Router& router, const Services& services, net::Method method,
                           const std::string& pattern, auth::Rule rule, RouteHandler handler,
                           RouteOptions options = {});

}  // namespace dkron::api
