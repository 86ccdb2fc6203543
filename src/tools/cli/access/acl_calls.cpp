#include "tools/cli/access/acl_calls.h"

#include <google/protobuf/empty.pb.h>

#include <boost/json.hpp>
#include <cstdlib>
#include <utility>

#include "domain/auth/token.h"
#include "domain/model/wire.h"
#include "lib/base/error_detail.h"
#include "tools/cli/api_command.h"
#include "tools/cli/default_addresses.h"
#include "tools/cli/rpc_call.h"

namespace dkron::cli {
namespace {

namespace pro = ::types::v1;

bool acl_uses_api(const Flags& flags) {
  if (uses_context(flags)) return !has_rpc_address(flags);
  return flags.has("api-addr") || (!flags.has("rpc-addr") && !api_address_variable().empty());
}

template <class Response>
Result<Response> call_acl_service(const Flags& flags, const char* method,
                                  const google::protobuf::Message& request) {
  Response response;
  const auto start = [&](rpc::Client& client, const std::string& to, const auto& done) {
    client.call_acl(to, method, request, &response, [done](Result<void> result) {
      if (!result && result.error().code == ErrorCode::Unsupported) {
        result.error().message =
            "the node has no ACL system; use a server that was started with --acl-enabled";
      }
      done(result ? nullptr : &result.error());
    });
  };
  if (auto called = make_call(flags, kPlainErrors, start); !called) return fail(called.error());
  return response;
}

Result<json::object> call_acl_route(const Flags& flags, const std::string& method,
                                    const std::string& path, const json::object& body = {}) {
  auto value = client_of(flags)
                   .call(method, "/v1/acl/" + path, body.empty() ? "" : json::serialize(body))
                   .and_then(parse);
  if (!value) return fail(value.error());
  if (!value->is_object())
    return fail(ErrorCode::Corrupt, "the server's response is not an object");
  return std::move(value->get_object());
}

template <class Item>
Result<std::vector<Item>> list_acl_route(const Flags& flags, const std::string& path,
                                         Item (*read)(const json::object&)) {
  const auto list = client_of(flags).get_list("/v1/acl/" + path);
  const auto value = list ? parse(list->body) : fail(list.error());
  if (!value) return fail(value.error());
  if (!value->is_array()) return fail(ErrorCode::Corrupt, "the server's response is not a list");
  std::vector<Item> items;
  for (const json::value& item : value->get_array()) {
    if (item.is_object()) items.push_back(read(item.get_object()));
  }
  return items;
}

AclToken token_from_json(const json::object& object) {
  AclToken token;
  token.set_accessor(text_of(object, "accessor"));
  token.set_secret(text_of(object, "secret"));
  token.set_name(text_of(object, "name"));
  const json::value* policies = object.if_contains("policies");
  if (policies != nullptr && policies->is_array()) {
    for (const json::value& name : policies->get_array()) {
      if (name.is_string()) token.add_policies(std::string(name.get_string()));
    }
  }
  // GET /v1/acl/self has no type. A client token is an administrator only through a policy.
  const bool is_management = text_of(object, "type") == "management" ||
                             (is_true(object, "admin") && token.policies().empty());
  token.set_type(is_management ? pro::TOKEN_TYPE_MANAGEMENT : pro::TOKEN_TYPE_CLIENT);
  if (const auto time = parse_rfc3339(text_of(object, "create_time")))
    model::set_wire_time(token.mutable_create_time(), *time);
  if (const auto time = parse_rfc3339(text_of(object, "expire_time")))
    model::set_wire_time(token.mutable_expire_time(), *time);
  return token;
}

AclPolicy policy_from_json(const json::object& object) {
  AclPolicy policy;
  policy.set_name(text_of(object, "Name"));
  policy.set_rules(text_of(object, "Rules"));
  policy.set_builtin(is_true(object, "Builtin"));
  return policy;
}

// Over gRPC the client chooses the secret, as in Dkron Pro.
Result<AclToken> upsert_new_token(const Flags& flags, AclToken token, bool is_bootstrap) {
  token.set_accessor(auth::random_uuid());
  token.set_secret(auth::random_uuid());
  pro::ACLTokenUpsertRequest request;
  *request.mutable_token() = token;
  request.set_bootstrap(is_bootstrap);
  auto response = call_acl_service<pro::ACLTokenUpsertResponse>(flags, "ACLTokenUpsert", request);
  if (!response) return fail(response.error());
  if (!response->has_token()) return token;
  response->mutable_token()->set_secret(token.secret());
  return response->token();
}

constexpr auto kIgnoreResponse = [](const auto&) {};

}  // namespace

Result<AclToken> request_bootstrap(const Flags& given) {
  // After a reset, the environment or the context may still hold a token that no longer works.
  ::unsetenv("DKRON_TOKEN");
  Flags flags = given;
  flags.given.try_emplace("token", 1, "");
  if (acl_uses_api(flags))
    return call_acl_route(flags, "POST", "bootstrap", {{"name", "bootstrap"}})
        .transform(token_from_json);
  AclToken token;
  token.set_name("bootstrap");
  return upsert_new_token(flags, std::move(token), true);
}

Result<AclToken> request_token(const Flags& flags, AclToken wanted) {
  if (!acl_uses_api(flags)) return upsert_new_token(flags, std::move(wanted), false);
  json::array policies;
  for (const std::string& name : wanted.policies()) policies.emplace_back(name);
  json::object body{{"name", wanted.name()},
                    {"type", wanted.type() == pro::TOKEN_TYPE_MANAGEMENT ? "management" : "client"},
                    {"policies", std::move(policies)}};
  if (wanted.has_expire_time())
    body["expire_time"] = format_rfc3339(model::get_wire_time(wanted.expire_time()));
  return call_acl_route(flags, "POST", "tokens", body).transform(token_from_json);
}

Result<AclToken> fetch_token(const Flags& flags, const std::string& accessor) {
  if (acl_uses_api(flags)) {
    const std::string path = accessor.empty() ? "self" : "tokens/" + net::encode_segment(accessor);
    const auto object = call_acl_route(flags, "GET", path);
    if (object && text_of(*object, "kind") == "anonymous")
      return fail(ErrorCode::NotFound, "authentication is off on this server");
    return object.transform(token_from_json);
  }
  pro::ACLTokenInfoRequest request;
  request.set_accessor(accessor);
  return call_acl_service<pro::ACLTokenInfoResponse>(flags, "ACLTokenInfo", request)
      .transform([](const auto& response) -> AclToken { return response.token(); });
}

Result<std::vector<AclToken>> fetch_tokens(const Flags& flags) {
  if (acl_uses_api(flags)) return list_acl_route(flags, "tokens?_end=1000000", token_from_json);
  return call_acl_service<pro::ACLTokenListResponse>(flags, "ACLTokenList",
                                                     google::protobuf::Empty())
      .transform([](const auto& response) {
        return std::vector<AclToken>(response.tokens().begin(), response.tokens().end());
      });
}

Result<void> request_token_deletion(const Flags& flags, const std::string& accessor) {
  if (acl_uses_api(flags)) {
    return call_acl_route(flags, "DELETE", "tokens/" + net::encode_segment(accessor))
        .transform(kIgnoreResponse);
  }
  pro::ACLTokenDeleteRequest request;
  request.set_accessor(accessor);
  return call_acl_service<pro::ACLTokenDeleteResponse>(flags, "ACLTokenDelete", request)
      .transform(kIgnoreResponse);
}

Result<void> send_policy(const Flags& flags, const AclPolicy& policy) {
  if (acl_uses_api(flags)) {
    return call_acl_route(flags, "POST", "policies",
                          {{"Name", policy.name()}, {"Rules", policy.rules()}})
        .transform(kIgnoreResponse);
  }
  pro::ACLPolicyUpsertRequest request;
  *request.mutable_policy() = policy;
  return call_acl_service<pro::ACLPolicyUpsertResponse>(flags, "ACLPolicyUpsert", request)
      .and_then([](const pro::ACLPolicyUpsertResponse& response) -> Result<void> {
        if (!response.ignored()) return {};
        return fail(ErrorCode::Unauthenticated,
                    std::string("authentication required. ") + kCredentialsAdvice,
                    ErrorDetail::CredentialsRefused);
      });
}

Result<AclPolicy> fetch_policy(const Flags& flags, const std::string& name) {
  if (acl_uses_api(flags))
    return call_acl_route(flags, "GET", "policies/" + net::encode_segment(name))
        .transform(policy_from_json);
  pro::ACLPolicyInfoRequest request;
  request.set_name(name);
  return call_acl_service<pro::ACLPolicyInfoResponse>(flags, "ACLPolicyInfo", request)
      .transform([](const auto& response) -> AclPolicy { return response.policy(); });
}

Result<std::vector<AclPolicy>> fetch_policies(const Flags& flags) {
  if (acl_uses_api(flags)) return list_acl_route(flags, "policies", policy_from_json);
  return call_acl_service<pro::ACLPolicyListResponse>(flags, "ACLPolicyList",
                                                      google::protobuf::Empty())
      .transform([](const auto& response) {
        return std::vector<AclPolicy>(response.policies().begin(), response.policies().end());
      });
}

Result<void> request_policy_deletion(const Flags& flags, const std::string& name) {
  if (acl_uses_api(flags)) {
    return call_acl_route(flags, "DELETE", "policies/" + net::encode_segment(name))
        .transform(kIgnoreResponse);
  }
  pro::ACLPolicyDeleteRequest request;
  request.set_name(name);
  return call_acl_service<pro::ACLPolicyDeleteResponse>(flags, "ACLPolicyDelete", request)
      .transform(kIgnoreResponse);
}

}  // namespace dkron::cli
