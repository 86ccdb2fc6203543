// The description of the API for programs (openapi.json, embedded by openapi_file.S).
#include "roles/api/routes.h"

extern "C" {
extern const char dkron_openapi_json[], dkron_openapi_json_end[];
}

namespace dkron::api {

void add_openapi_route(Router& router) {
  router.add(net::Method::Get, "/v1/openapi.json", auth::kAuthenticated,
             [](const ExchangePtr& exchange) {
               exchange->json(200, std::string(dkron_openapi_json, dkron_openapi_json_end));
             });
}

}  // namespace dkron::api
