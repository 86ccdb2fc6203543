// The subjects whose routes are in one file. The others have a routes.h in their folder.
#pragma once

#include "roles/api/handlers.h"

namespace dkron::api {

void add_backfill_routes(Router& router, const Services& services);
void add_backup_routes(Router& router, const Services& services);
void add_calendar_routes(Router& router, const Services& services);
void add_credential_routes(Router& router, const Services& services);
void add_deadline_routes(Router& router, const Services& services);
void add_dismiss_route(Router& router, const Services& services);
void add_missed_route(Router& router, const Services& services);
void add_openapi_route(Router& router);
void add_outbox_routes(Router& router, const Services& services);
void add_pool_routes(Router& router, const Services& services);
void add_secret_routes(Router& router, const Services& services);
void add_ui_routes(Router& router);
void add_manual_routes(Router& router);
void add_waiting_route(Router& router, const Services& services);

}  // namespace dkron::api
