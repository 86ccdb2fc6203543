// The routes for logins, tokens, policies and the audit log.
#pragma once

#include <string>

#include "core/state/access/access_admin.h"
#include "roles/api/handlers.h"

namespace dkron::api {

// Adds a route that responds with 409 unless acl-enabled is set.
void add_acl_route(Router& router, net::Method method, const std::string& pattern, auth::Rule rule,
                   RouteHandler handler);

void add_login_routes(Router& router, const Services& services, state::AccessAdmin& admin);
void add_token_routes(Router& router, const Services& services, state::AccessAdmin& admin);
void add_policy_routes(Router& router, const Services& services, state::AccessAdmin& admin);
void add_audit_route(Router& router, const Services& services);

inline void add_access_routes(Router& router, const Services& services) {
  auto& admin = router.make_state<state::AccessAdmin>(
      services.control, router.guard().access().authenticator.table(), services.data_directory);
  add_login_routes(router, services, admin);
  add_token_routes(router, services, admin);
  add_policy_routes(router, services, admin);
  add_audit_route(router, services);
}

}  // namespace dkron::api
