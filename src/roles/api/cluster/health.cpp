// Health, metrics and the redirect of "/" (spec rest-api 9).
#include <algorithm>

#include "extensions/plugin/host.h"
#include "lib/base/text/json_writer.h"
#include "lib/net/http/gzip.h"
#include "roles/api/cluster/finding_json.h"
#include "roles/api/cluster/routes.h"

namespace dkron::api {
namespace {

constexpr char kMetricsType[] = "text/plain; version=0.0.4; charset=utf-8; escaping=underscores";

bool wants_html(std::string_view accept) {
  return accept.empty() || accept.find("text/html") != accept.npos ||
         accept.find("text/*") != accept.npos || accept.find("*/*") != accept.npos;
}

std::string_view why_not_ready(const Health& health) {
  if (health.is_stopping) return "the server is shutting down";
  if (!health.why_not_ready.empty()) return health.why_not_ready;
  if (health.leader.empty()) return kLeaderUnknownText;
  return "starting";
}

// The families that the request names (`name[]=`), or all. `text`: in Prometheus' format.
std::string keep_families(std::string text, const std::vector<std::string>& names) {
  static constexpr std::string_view kStart = "# HELP ";
  if (names.empty()) return text;
  std::string kept;
  for (std::string_view rest = text; !rest.empty();) {
    const std::size_t end = std::min(rest.find("\n# HELP "), rest.size() - 1) + 1;
    const std::string_view family = rest.substr(0, end);
    const std::string_view name = family.substr(std::min(kStart.size(), family.size()));
    if (std::find(names.begin(), names.end(), name.substr(0, name.find(' '))) != names.end())
      kept += family;
    rest.remove_prefix(end);
  }
  return kept;
}

Reply get_health(const Services& services, const ExchangePtr&) {
  Health health = services.status.health();
  if (services.plugins != nullptr) health.issues = services.plugins->health_issues();
  auto json = JsonWriter::object();
  json.field_if_set("issues", health.issues).field("leader", health.is_leader);
  json.field("status", health.issues.empty() ? "healthy" : "unhealthy");
  if (health.issues.empty()) return Response::json(200, json.take());
  return Response::json(503, json.take()).as_error({ErrorCode::Unavailable, {}});
}

Reply get_readiness(const Services& services, const ExchangePtr&) {
  const Health health = services.status.health();
  auto json = JsonWriter::object();
  json.field("status", health.is_ready ? "ready" : "not ready");
  json.field("leader", health.leader).field("raft_state", health.raft_state);
  if (!health.is_ready) json.key("issues").begin_array().value(why_not_ready(health)).end();
  if (health.no_leader) json.field("finding", RawJson{finding_json(*health.no_leader).take()});
  if (health.is_ready) return Response::json(200, json.take());
  return Response::json(503, json.take()).as_error({ErrorCode::Unavailable, {}, health.outage()});
}

Reply get_metrics(const Services& services, const ExchangePtr& exchange) {
  services.metrics->refresh();
  std::vector<std::string> names;
  for (const net::QueryParameter& parameter : exchange->request().query) {
    if (parameter.name == "name[]") names.push_back(parameter.value);
  }
  return on_worker(services, exchange, [&services, names = std::move(names)](const ExchangePtr& e) {
    net::Response response;
    response.headers = {{"Content-Type", kMetricsType}, {"Vary", "Accept-Encoding"}};
    response.body = keep_families(services.metrics->text(), names);
    if (net::accepts_gzip(e->request().headers)) {
      response.headers.emplace_back("Content-Encoding", "gzip");
      response.body = net::gzip(response.body);
    }
    return response;
  });
}

}  // namespace

void add_health_routes(Router& router, const Services& services) {
  RouteOptions bare;
  bare.has_cors = false;
  bare.audience = RouteOptions::Audience::Probe;
  router.add(net::Method::Get, "/health", auth::kOpen, loop_handler(services, get_health), bare);
  router.add(
      net::Method::Get, "/health/live", auth::kOpen,
      [](const ExchangePtr&) {
        return Response::json(200, JsonWriter::object().field("status", "alive").take());
      },
      bare);

  router.add(net::Method::Get, "/health/ready", auth::kOpen, loop_handler(services, get_readiness),
             bare);
  router.add(net::Method::Get, "/debug/vars", auth::kByPath,
             [&services](const ExchangePtr& exchange) {
               return on_worker(services, exchange,
                                [variables = services.status.variables()](const ExchangePtr&) {
                                  return Response::json(200, variables());
                                });
             });

  if (services.metrics != nullptr) {
    router.add(net::Method::Get, "/metrics", auth::kByPath, loop_handler(services, get_metrics));
  }
  if (services.ui_enabled) {
    router.add(
        net::Method::Get, "/", auth::kOpen,
        [](const ExchangePtr& exchange) -> Reply {
          if (!wants_html(net::find_header(exchange->request().headers, "Accept"))) {
            return fail(ErrorCode::NotFound, "this path serves only the web UI; the API is at /v1");
          }
          net::Response response;
          response.status = 303;
          response.headers = {{"Location", "ui/"}, {"Content-Type", "text/html; charset=utf-8"}};
          response.body = "<a href=\"ui/\">See Other</a>.\n\n";
          return response;
        },
        {.audience = RouteOptions::Audience::Page});
  }
}

}  // namespace dkron::api
