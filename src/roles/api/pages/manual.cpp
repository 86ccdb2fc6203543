// The manual below /docs/. It holds nothing about the cluster and is needed most in an outage, so
// it requires no credentials and no leader, and does not depend on the setting `ui`.
#include "roles/api/pages/packed_files.h"
#include "roles/api/routes.h"

extern "C" {
extern const char dkron_manual_pack[], dkron_manual_pack_end[];
}

namespace dkron::api {

void add_manual_routes(Router& router) {
  const auto serve = [](const ExchangePtr& exchange) -> Reply {
    static const PackedFiles kFiles = read_pack({dkron_manual_pack, dkron_manual_pack_end});
    std::string path = exchange->parameter(0);
    if (path.empty()) path = "index.html";
    // Log lines and alert rules name a page by its source file.
    if (path.ends_with(".md")) path.replace(path.size() - 3, 3, ".html");
    const auto found = kFiles.find(path);
    if (found == kFiles.end())
      return fail(ErrorCode::NotFound, "the manual has no such page; its contents are at /docs/");
    return packed_response(found->second, exchange->request(), /*is_immutable=*/false);
  };
  router.add_tree("/docs/", auth::kOpen, serve, {.audience = RouteOptions::Audience::Page});
}

}  // namespace dkron::api
