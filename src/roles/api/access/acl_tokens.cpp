// /v1/acl/bootstrap, /v1/acl/tokens and /v1/acl/self.
#include <boost/json.hpp>

#include "roles/api/access/routes.h"
#include "roles/api/access/token_request.h"
#include "roles/api/json_fields.h"
#include "roles/api/paging.h"

namespace dkron::api {
namespace {

constexpr std::size_t kSelfJobsLimit = 1'000;

boost::json::value time_or_null(Instant time) {
  return time.is_zero() ? boost::json::value() : boost::json::value(format_rfc3339(time));
}

boost::json::object token_json(const auth::Token& token, Instant now) {
  return {{"accessor", token.accessor},
          {"name", token.name},
          {"type", token.is_management ? "management" : "client"},
          {"policies", boost::json::value_from(token.policies)},
          {"create_time", time_or_null(token.created_at)},
          {"expire_time", time_or_null(token.expires_at)},
          {"expired", !token.expires_at.is_zero() && token.expires_at <= now},
          {"created_by", token.created_by},
          {"session", token.is_session}};
}

state::AccessAdmin::OnToken respond_with_secret(const ExchangePtr& exchange, Instant now) {
  return [exchange, now](const Result<state::IssuedToken>& issued) {
    if (!issued) return exchange->error(issued.error());
    exchange->audit().target = issued->token.accessor;
    exchange->audit().detail = issued->token.name;
    boost::json::object body = token_json(issued->token, now);
    body["secret"] = issued->secret;
    exchange->json(200, boost::json::serialize(body));
  };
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

void list_acl_tokens(std::vector<auth::TokenPtr> tokens, Instant now, const ExchangePtr& exchange) {
  auth::sort_oldest_first(&tokens);
  const Page page = read_page(*exchange);
  boost::json::array body;
  for (std::uint64_t i = page.start; i < page.end && i < tokens.size(); ++i)
    body.push_back(token_json(*tokens[i], now));
  exchange->add_header("X-Total-Count", std::to_string(tokens.size()));
  exchange->json(200, boost::json::serialize(body));
}

boost::json::array write_rules_json(const auth::Principal& caller) {
  boost::json::array rules;
  for (const auth::PolicyPtr& policy : caller.policies) {
    if (!policy->jobs) continue;
    for (const auth::JobRule& rule : *policy->jobs) {
      if ((rule.capabilities & bit(auth::Capability::Write)) == 0) continue;
      boost::json::object tags;
      for (const auto& [key, patterns] : rule.tags) {
        boost::json::array& texts = tags[key].emplace_array();
        for (const auth::Glob& pattern : patterns) texts.emplace_back(pattern.text());
      }
      rules.push_back(boost::json::object{{"jobs", rule.name.text()}, {"tags", std::move(tags)}});
    }
  }
  return rules;
}

// On a worker thread: it matches every route and many names against all of the caller's policies.
void answer_self(const Router& router, const ExchangePtr& exchange) {
  const auth::Principal& caller = exchange->grant().principal();
  boost::json::object jobs;
  for (const net::QueryParameter& parameter : exchange->request().query) {
    if (parameter.name != "job" || jobs.contains(parameter.value)) continue;
    if (jobs.size() >= kSelfJobsLimit) return exchange->error(400, "name at most 1000 jobs");
    unsigned allowed = auth::capabilities_on(caller, parameter.value);
    if ((allowed & bit(auth::Capability::Run)) != 0) allowed &= ~bit(auth::Capability::Trigger);
    boost::json::array& capabilities = jobs[parameter.value].emplace_array();
    for (std::size_t i = 0; i < auth::kCapabilityNames.size(); ++i) {
      if ((allowed & auth::bit(i)) != 0) capabilities.emplace_back(auth::kCapabilityNames.at(i));
    }
  }
  const boost::json::object body{
      {"kind", principal_kind_name(caller.kind)},
      {"name", caller.name},
      {"accessor", caller.accessor},
      {"admin", caller.is_admin},
      {"policies", boost::json::value_from(caller.policy_names)},
      {"expire_time", time_or_null(caller.expires_at)},
      {"acl_enabled", router.guard().access().authenticator.is_acl_enabled()},
      {"routes",
       boost::json::value_from(router.routes_allowed_to(exchange->grant().shared_principal()))},
      {"write_rules", write_rules_json(caller)},
      {"jobs", std::move(jobs)}};
  exchange->add_header("Cache-Control", "no-store");
  exchange->json(200, boost::json::serialize(body));
}

}  // namespace

void add_acl_route(Router& router, net::Method method, const std::string& pattern, auth::Rule rule,
                   RouteHandler handler) {
  router.add(method, pattern, rule, [&router, handler = std::move(handler)](const ExchangePtr& e) {
    if (!router.guard().access().authenticator.is_acl_enabled())
      return e->error(409, "the ACL system is off on this server; start it with --acl-enabled");
    e->add_header("Cache-Control", "no-store");
    handler(e);
  });
}

void add_token_routes(Router& router, const Services& services, state::AccessAdmin& admin) {
  using net::Method;
  const auth::Authenticator& authenticator = router.guard().access().authenticator;
  const auth::AccessTable& table = authenticator.table();
  router.add(Method::Get, "/v1/acl/self", auth::kAuthenticated,
             [&services, &router](const ExchangePtr& e) {
               on_worker(services, e, std::bind_front(answer_self, std::cref(router)));
             });

  const auth::Rule to_bootstrap = authenticator.has_password() ? auth::kAdmin : auth::kOpen;
  add_acl_route(
      router, Method::Post, "/v1/acl/bootstrap", to_bootstrap,
      [&services, &admin](const ExchangePtr& e) {
        const auto name =
            read_json_fields(e->request().body, {"name"}).and_then([](const auto& fields) {
              return string_field(fields, "name");
            });
        if (!name) return e->error(name.error());
        admin.bootstrap({{.name = *name}}, caller_options(*e),
                        respond_with_secret(e, services.clock.wall()));
      });

  add_acl_route(router, Method::Post, "/v1/acl/tokens", auth::kAdmin,
                [&services, &admin](const ExchangePtr& e) {
                  const Instant now = services.clock.wall();
                  auto wanted = read_token_request(e->request().body, now);
                  if (!wanted) return e->error(wanted.error());
                  admin.save_token({std::move(*wanted)}, caller_options(*e),
                                   respond_with_secret(e, now));
                });

  add_acl_route(router, Method::Get, "/v1/acl/tokens", auth::kAdmin,
                [&services, &table](const ExchangePtr& e) {
                  on_worker(
                      services, e,
                      std::bind_front(list_acl_tokens, table.tokens(), services.clock.wall()));
                });

  add_acl_route(router, Method::Get, "/v1/acl/tokens/:accessor", auth::kAdmin,
                [&services, &table](const ExchangePtr& e) {
                  const auth::Token* token = table.find_token(e->parameter(0));
                  if (token == nullptr) return e->error(404, "token not found");
                  e->json(200, boost::json::serialize(token_json(*token, services.clock.wall())));
                });

  add_acl_route(router, Method::Delete, "/v1/acl/tokens/:accessor", auth::kAdmin,
                [&admin, &table](const ExchangePtr& e) {
                  if (const auth::Token* token = table.find_token(e->parameter(0)))
                    e->audit().detail = token->name;
                  admin.delete_token(e->parameter(0), caller_options(*e),
                                     [e](const Result<void>& deleted) {
                                       if (!deleted) return e->error(deleted.error());
                                       e->audit().target = e->parameter(0);
                                       e->json(200, "{}");
                                     });
                });
}

}  // namespace dkron::api
