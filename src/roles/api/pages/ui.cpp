// The web page under /ui/: files embedded in the program (ui_files.S), packed by ui/pack.mjs.
#include "roles/api/pages/packed_files.h"
#include "roles/api/routes.h"

extern "C" {
extern const char dkron_ui_pack[], dkron_ui_pack_end[];
}

namespace dkron::api {

void add_ui_routes(Router& router) {
  static const PackedFiles kFiles =
      read_pack({dkron_ui_pack, static_cast<std::size_t>(dkron_ui_pack_end - dkron_ui_pack)});
  // With tokens the UI has a login page. With only a password, the browser asks for it.
  const auth::Authenticator& authenticator = router.guard().access().authenticator;
  const auth::Rule rule = authenticator.is_acl_enabled() ? auth::kOpen : auth::kAuthenticated;
  const auto serve = [](const ExchangePtr& exchange) {
    const std::string& path = exchange->parameter(0);
    // The page for every path that is no file, since the routes of the page are its own.
    const auto found = kFiles.find(path);
    const PackedFile& file = found == kFiles.end() ? kFiles.at("index.html") : found->second;
    // Names below assets/ change with the content.
    const bool may_change = found == kFiles.end() || !path.starts_with("assets/");
    return packed_response(file, exchange->request(), !may_change);
  };
  router.add_tree("/ui/", rule, serve, {.audience = RouteOptions::Audience::Page});
}

}  // namespace dkron::api
