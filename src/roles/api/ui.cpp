// The web page under /ui/: files embedded in the program (ui_files.S), packed by ui/pack.mjs.
#include <map>

#include "lib/base/assert.h"
#include "lib/base/text/numbers.h"
#include "lib/net/http/gzip.h"
#include "roles/api/routes.h"

extern "C" {
extern const char dkron_ui_pack[], dkron_ui_pack_end[];
}

namespace dkron::api {
namespace {

constexpr std::string_view kContentPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; "
    "font-src 'self'; manifest-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'";

struct File {
  std::string_view content_type;
  std::string_view plain;
  std::string_view compressed;
};
using Files = std::map<std::string_view, File>;

std::string_view cut(std::string_view* text, std::size_t size) {
  DK_ASSERT(size <= text->size());
  const std::string_view part = text->substr(0, size);
  text->remove_prefix(size);
  return part;
}

// Up to the separator, which is left out.
std::string_view cut_field(std::string_view* text, char separator) {
  const std::string_view part = cut(text, text->find(separator));
  text->remove_prefix(1);
  return part;
}

// The format is described in ui/pack.mjs.
Files read_pack(std::string_view pack) {
  std::string_view head = cut(&pack, pack.find("\n\n") + 1);
  pack.remove_prefix(1);
  Files files;
  while (!head.empty()) {
    File& file = files[cut_field(&head, '\t')];
    file.content_type = cut_field(&head, '\t');
    file.plain = cut(&pack, leading_number(cut_field(&head, '\t')));
    file.compressed = cut(&pack, leading_number(cut_field(&head, '\n')));
  }
  return files;
}

net::Response answer(const File& file, bool may_change, bool takes_gzip) {
  net::Response response;
  response.headers = {
      {"Content-Type", std::string(file.content_type)},
      {"Content-Security-Policy", std::string(kContentPolicy)},
      {"X-Content-Type-Options", "nosniff"},
      {"Referrer-Policy", "no-referrer"},
      {"Vary", "Accept-Encoding"},
      {"Cache-Control", may_change ? "no-cache" : "public, max-age=31536000, immutable"}};
  if (takes_gzip) response.headers.emplace_back("Content-Encoding", "gzip");
  response.body = takes_gzip ? file.compressed : file.plain;
  return response;
}

}  // namespace

void add_ui_routes(Router& router) {
  static const Files kFiles =
      read_pack({dkron_ui_pack, static_cast<std::size_t>(dkron_ui_pack_end - dkron_ui_pack)});
  // With tokens the UI has a login page. With only a password, the browser asks for it.
  const auth::Authenticator& authenticator = router.guard().access().authenticator;
  const auth::Rule rule = authenticator.is_acl_enabled() ? auth::kOpen : auth::kAuthenticated;
  const auto serve = [](const ExchangePtr& exchange) {
    const std::string& path = exchange->parameter(0);
    // The page for every path that is no file, since the routes of the page are its own.
    const auto found = kFiles.find(path);
    const File& file = found == kFiles.end() ? kFiles.at("index.html") : found->second;
    // Names below assets/ change with the content.
    const bool may_change = found == kFiles.end() || !path.starts_with("assets/");
    exchange->send(answer(file, may_change, net::accepts_gzip(exchange->request().headers)));
  };
  router.add_tree("/ui/", rule, serve, {.audience = RouteOptions::Audience::Page});
}

}  // namespace dkron::api
