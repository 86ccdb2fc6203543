// /v1/acl/bootstrap, /v1/acl/tokens and /v1/acl/self.
#include <optional>
#include <set>

#include "lib/base/error_detail.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/access/routes.h"
#include "roles/api/access/token_request.h"
#include "roles/api/json_fields.h"
#include "roles/api/paging.h"

namespace dkron::api {
namespace {

constexpr std::size_t kSelfJobsLimit = 1'000;

std::optional<Instant> time_or_null(Instant time) {
  return time.is_zero() ? std::nullopt : std::optional(time);
}

// The JSON object is left open for further fields.
JsonWriter token_json(const auth::Token& token, Instant now) {
  auto json = JsonWriter::object();
  json.field("accessor", token.accessor).field("name", token.name);
  json.field("type", token.is_management ? "management" : "client");
  json.field("policies", token.policies);
  json.field("create_time", time_or_null(token.created_at));
  json.field("expire_time", time_or_null(token.expires_at));
  json.field("expired", !token.expires_at.is_zero() && token.expires_at <= now);
  json.field("created_by", token.created_by).field("session", token.is_session);
  return json;
}

state::AccessAdmin::OnToken respond_with_secret(const ExchangePtr& exchange, Instant now) {
  return on_success(exchange, [exchange, now](const state::IssuedToken& issued) {
    exchange->audit().target = issued.token.accessor;
    exchange->audit().detail = issued.token.name;
    return Response::json(200, token_json(issued.token, now).field("secret", issued.secret).take());
  });
}

const char* principal_kind_name(auth::Principal::Kind kind) {
  switch (kind) {
    case auth::Principal::Kind::Password: return "password";
    case auth::Principal::Kind::Token: return "token";
    case auth::Principal::Kind::Session: return "session";
    case auth::Principal::Kind::Jwt: return "jwt";
    default: return "anonymous";
  }
}

Reply list_acl_tokens(std::vector<auth::TokenPtr> tokens, Instant now,
                      const ExchangePtr& exchange) {
  auth::sort_oldest_first(&tokens);
  const Page page = read_page(*exchange);
  auto json = JsonWriter::array();
  for (std::uint64_t i = page.start; i < page.end && i < tokens.size(); ++i)
    json.value(RawJson{token_json(*tokens[i], now).take()});
  exchange->add_header("X-Total-Count", std::to_string(tokens.size()));
  return Response::json(200, json.take());
}

std::string write_rules_json(const auth::Principal& caller) {
  auto json = JsonWriter::array();
  for (const auth::PolicyPtr& policy : caller.policies) {
    if (!policy->jobs) continue;
    for (const auth::JobRule& rule : *policy->jobs) {
      if ((rule.capabilities & bit(auth::Capability::Write)) == 0) continue;
      json.begin_object().field("jobs", rule.name.text()).key("tags").begin_object();
      for (const auto& [key, patterns] : rule.tags) {
        json.key(key).begin_array();
        for (const auth::Glob& pattern : patterns) json.value(pattern.text());
        json.end();
      }
      json.end().end();
    }
  }
  return json.take();
}

// The caller's capabilities on each job that the query names.
Result<std::string> capabilities_json(const Exchange& exchange) {
  auto json = JsonWriter::object();
  std::set<std::string_view> jobs;
  for (const net::QueryParameter& parameter : exchange.request().query) {
    if (parameter.name != "job" || !jobs.insert(parameter.value).second) continue;
    if (jobs.size() > kSelfJobsLimit) return invalid("name at most 1000 jobs");
    unsigned allowed = auth::capabilities_on(exchange.grant().principal(), parameter.value);
    if ((allowed & bit(auth::Capability::Run)) != 0) allowed &= ~bit(auth::Capability::Trigger);
    json.key(parameter.value).begin_array();
    for (std::size_t i = 0; i < auth::kCapabilityNames.size(); ++i) {
      if ((allowed & auth::bit(i)) != 0) json.value(auth::kCapabilityNames.at(i));
    }
    json.end();
  }
  return json.take();
}

// On a worker thread: it matches every route and many names against all of the caller's policies.
Reply answer_self(const Router& router, const ExchangePtr& exchange) {
  const auth::Principal& caller = exchange->grant().principal();
  DK_ASSIGN(const std::string jobs, capabilities_json(*exchange));
  auto json = JsonWriter::object();
  json.field("kind", principal_kind_name(caller.kind)).field("name", caller.name);
  json.field("accessor", caller.accessor).field("admin", caller.is_admin);
  json.field("policies", caller.policy_names).field("expire_time", time_or_null(caller.expires_at));
  json.field("acl_enabled", router.guard().access().authenticator.is_acl_enabled());
  json.field("routes", router.routes_allowed_to(exchange->grant().shared_principal()));
  json.field("write_rules", RawJson{write_rules_json(caller)}).field("jobs", RawJson{jobs});
  exchange->add_header("Cache-Control", "no-store");
  return Response::json(200, json.take());
}

}  // namespace

void add_acl_route(Router& router, net::Method method, const std::string& pattern, auth::Rule rule,
                   RouteHandler handler) {
  const auto handle = [&router, handler = std::move(handler)](const ExchangePtr& e) -> Reply {
    if (!router.guard().access().authenticator.is_acl_enabled()) {
      return fail(ErrorCode::Conflict,
                  "the ACL system is off on this server; start it with --acl-enabled");
    }
    e->add_header("Cache-Control", "no-store");
    return handler(e);
  };
  router.add(method, pattern, rule, handle);
}

void add_token_routes(Router& router, const Services& services, state::AccessAdmin& admin) {
  using net::Method;
  const auth::Authenticator& authenticator = router.guard().access().authenticator;
  const auth::AccessTable& table = authenticator.table();
  router.add(Method::Get, "/v1/acl/self", auth::kAuthenticated,
             [&services, &router](const ExchangePtr& e) {
               return on_worker(services, e, std::bind_front(answer_self, std::cref(router)));
             });

  const auth::Rule to_bootstrap = authenticator.has_password() ? auth::kAdmin : auth::kOpen;
  add_acl_route(router, Method::Post, "/v1/acl/bootstrap", to_bootstrap,
                [&services, &admin](const ExchangePtr& e) -> Reply {
                  DK_ASSIGN(const auto fields, read_json_fields(e->request().body, {"name"}));
                  DK_ASSIGN(const auto name, string_field(fields, "name"));
                  admin.bootstrap({{.name = name}}, caller_options(*e),
                                  respond_with_secret(e, services.clock.wall()));
                  return Response::later();
                });

  add_acl_route(router, Method::Post, "/v1/acl/tokens", auth::kAdmin,
                [&services, &admin](const ExchangePtr& e) -> Reply {
                  const Instant now = services.clock.wall();
                  DK_ASSIGN(auto wanted, read_token_request(e->request().body, now));
                  admin.save_token({std::move(wanted)}, caller_options(*e),
                                   respond_with_secret(e, now));
                  return Response::later();
                });

  add_acl_route(router, Method::Get, "/v1/acl/tokens", auth::kAdmin,
                [&services, &table](const ExchangePtr& e) {
                  return on_worker(
                      services, e,
                      std::bind_front(list_acl_tokens, table.tokens(), services.clock.wall()));
                });

  add_acl_route(router, Method::Get, "/v1/acl/tokens/:accessor", auth::kAdmin,
                [&services, &table](const ExchangePtr& e) -> Reply {
                  const auth::Token* token = table.find_token(e->parameter(0));
                  if (token == nullptr)
                    return fail(ErrorCode::NotFound, "token not found", ErrorDetail::TokenNotFound);
                  return Response::json(200, token_json(*token, services.clock.wall()).take());
                });

  add_acl_route(router, Method::Delete, "/v1/acl/tokens/:accessor", auth::kAdmin,
                [&admin, &table](const ExchangePtr& e) {
                  if (const auth::Token* token = table.find_token(e->parameter(0)))
                    e->audit().detail = token->name;
                  admin.delete_token(e->parameter(0), caller_options(*e), on_success(e, [e] {
                                       e->audit().target = e->parameter(0);
                                       return empty_object();
                                     }));
                  return Response::later();
                });
}

}  // namespace dkron::api
