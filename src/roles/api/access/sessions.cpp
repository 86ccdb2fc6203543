#include "roles/api/access/sessions.h"

#include "lib/base/log.h"
#include "roles/api/write_options.h"

namespace dkron::api {

void set_cookie(Exchange& exchange, std::string_view name, std::string_view value,
                const CookieScope& scope, std::string_view attributes) {
  std::string cookie(name);
  cookie.append("=").append(value).append("; Path=").append(scope.path);
  cookie.append("; HttpOnly; ").append(attributes);
  if (scope.is_secure) cookie += "; Secure";
  if (value.empty()) cookie += "; Max-Age=0";
  exchange.add_header("Set-Cookie", std::move(cookie));
}

void Sessions::create(const ExchangePtr& exchange, const auth::Identity& identity,
                      state::AccessAdmin::OnToken done) const {
  exchange->set_grant(auth::Grant(std::make_shared<const auth::Principal>(
      auth::Principal{.kind = auth::Principal::Kind::Session, .name = identity.name})));
  for (const std::string& policy : identity.policies) {
    if (access_.authenticator.table().find_policy(policy) == nullptr)
      log::warning("acl: A group is mapped to a policy that does not exist", {{"policy", policy}});
  }
  auth::Token token{.name = identity.name,
                    .policies = identity.policies,
                    .expires_at = clock_.wall() + access_.login.session_ttl,
                    .is_session = true};
  admin_.save_token({std::move(token)}, caller_options(*exchange),
                    [exchange, done = std::move(done)](Result<state::IssuedToken> issued) {
                      if (issued) {
                        exchange->audit().target = issued->token.accessor;
                      } else {
                        std::string& text = issued.error().message;
                        text = "cannot create a session: " + text +
                               ". You can still log in with a token";
                      }
                      done(std::move(issued));
                    });
}

Error Sessions::count(const Exchange& exchange, const Error& error) const {
  if (error.code != ErrorCode::Unauthenticated) return error;
  return access_.authenticator.count_failure(exchange.request().remote, error);
}

}  // namespace dkron::api
