// /v1/acl/policies. The fields are capitalized, as in Dkron Pro.
#include "lib/base/text/json_writer.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "roles/api/access/routes.h"
#include "roles/api/json_fields.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

struct PolicyRequest {
  std::string name;
  std::string rules;
};

// The body is {"Name", "Rules"} with the rules as a string or an object, or the rules themselves.
Result<PolicyRequest> read_policy_request(const Exchange& exchange) {
  DK_ASSIGN(const auto body, decode_saved_text(exchange.request().body));
  DK_ASSIGN(const auto fields, read_json_fields(body, {"name", "rules", "builtin", "path", "job"}));
  auto name = string_field(fields, "name");
  if (!name) return fail(name.error());
  if (!exchange.parameters().empty()) {
    if (!name->empty() && *name != exchange.parameter(0))
      return invalid("name in path and body differ");
    name = exchange.parameter(0);
  }
  if (name->empty()) return invalid("the policy has no name; send it to /v1/acl/policies/NAME");
  const auto rules = fields.find("rules");
  const bool is_bare = fields.contains("path") || fields.contains("job");
  if (rules == fields.end() || is_bare) return PolicyRequest{std::move(*name), body};
  return PolicyRequest{std::move(*name), rules->second.text()};
}

std::string policy_json(const std::string& name, const std::string& rules, bool is_builtin) {
  auto json = JsonWriter::object();
  return json.field("Name", name).field("Rules", rules).field("Builtin", is_builtin).take();
}

Reply list_acl_policies(const std::vector<auth::NamedPolicy>& policies,
                        const ExchangePtr& exchange) {
  auto json = JsonWriter::array();
  for (const auth::NamedPolicy& one : policies)
    json.value(RawJson{policy_json(one.name, one.policy->text, one.is_builtin)});
  exchange->add_header("X-Total-Count", std::to_string(policies.size()));
  return Response::json(200, json.take());
}

}  // namespace

void add_policy_routes(Router& router, const Services& services, state::AccessAdmin& admin) {
  using net::Method;
  const auth::AccessTable& table = router.guard().access().authenticator.table();
  add_acl_route(router, Method::Get, "/v1/acl/policies", auth::kAdmin,
                [&services, &table](const ExchangePtr& e) {
                  return on_worker(services, e,
                                   std::bind_front(list_acl_policies, table.policies()));
                });

  add_acl_route(router, Method::Get, "/v1/acl/policies/:name", auth::kAdmin,
                [&table](const ExchangePtr& e) -> Reply {
                  const std::string& name = e->parameter(0);
                  const auth::PolicyPtr policy = table.find_policy(name);
                  if (policy == nullptr)
                    return fail(ErrorCode::NotFound, "policy " + name + " not found");
                  return Response::json(200,
                                        policy_json(name, policy->text, table.is_builtin(name)));
                });

  const auto save = [&admin](const ExchangePtr& e) -> Reply {
    DK_ASSIGN(const auto wanted, read_policy_request(*e));
    e->audit().target = wanted.name;
    admin.save_policy(wanted.name, wanted.rules, caller_options(*e),
                      on_success(e, [e, name = wanted.name](const state::SavedPolicy& saved) {
                        add_warning_header(e, saved.warnings);
                        return Response::json(200, policy_json(name, saved.rules, false));
                      }));
    return Response::later();
  };
  add_acl_route(router, Method::Post, "/v1/acl/policies", auth::kAdmin, save);
  add_acl_route(router, Method::Post, "/v1/acl/policies/:name", auth::kAdmin, save);
  add_acl_route(router, Method::Put, "/v1/acl/policies/:name", auth::kAdmin, save);

  add_acl_route(router, Method::Delete, "/v1/acl/policies/:name", auth::kAdmin,
                [&admin](const ExchangePtr& e) {
                  admin.delete_policy(e->parameter(0), caller_options(*e), respond_when_done(e));
                  return Response::later();
                });
}

}  // namespace dkron::api
