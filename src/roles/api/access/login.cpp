// /v1/auth/methods, /v1/auth/login and /v1/auth/logout.
#include <algorithm>

#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/access/routes.h"
#include "roles/api/access/sessions.h"
#include "roles/api/json_fields.h"

namespace dkron::api {
namespace {

// Browsers drop a cookie of more than 4096 bytes without an error.
constexpr std::size_t kCookieValueLimitBytes = 4'000;
constexpr std::size_t kCookiePathLimitBytes = 1'024;

bool fits_cookie(std::string_view text, std::size_t limit_bytes) {
  return text.size() <= limit_bytes &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c < '\x7f' && c != ';'; });
}

// Only the web UI knows the prefix that a proxy adds, so it names the path.
Result<CookieScope> read_cookie_scope(const Exchange& exchange, const JsonFields& fields,
                                      const LoginOptions& options) {
  const auto path = string_field(fields, "path");
  if (!path) return fail(path.error());
  if (!path->empty() && (!path->starts_with('/') || !fits_cookie(*path, kCookiePathLimitBytes)))
    return invalid("path must be the path of a URL, such as /dkron/, of at most 1024 bytes");
  const net::Headers& headers = exchange.request().headers;
  return CookieScope{path->empty() ? "/" : *path,
                     options.has_https ||
                         net::find_header(headers, "Origin").starts_with("https:") ||
                         net::find_header(headers, "X-Forwarded-Proto") == "https"};
}

Result<auth::Credentials> read_login_credentials(const JsonFields& fields) {
  const auto token = string_field(fields, "token");
  const auto user = string_field(fields, "username");
  const auto password = string_field(fields, "password");
  if (!token || !user || !password) return invalid("token, username and password must be strings");
  if (token->empty() == (user->empty() && password->empty()))
    return invalid("send either token, or username and password");
  if (token->empty())
    return auth::Credentials{auth::Credentials::Kind::Basic, *user + ":" + *password};
  if (!fits_cookie(*token, kCookieValueLimitBytes)) {
    return invalid(
        "the token does not fit in a cookie: it must be at most 4000 ASCII characters, without "
        "spaces or semicolons");
  }
  return auth::Credentials{auth::Credentials::Kind::Bearer, *token};
}

// A token goes into the cookie as it is. That needs no leader, and revoking it ends the login.
Reply log_in(const ExchangePtr& exchange, const Access& access, const Sessions& sessions) {
  if (!access.authenticator.is_acl_enabled()) {
    return fail(ErrorCode::Conflict,
                "logging in needs the ACL system, which is off on this server");
  }
  DK_ASSIGN(const auto fields,
            read_json_fields(exchange->request().body, {"token", "username", "password", "path"}));
  DK_ASSIGN(const auto scope, read_cookie_scope(*exchange, fields, access.login));
  DK_ASSIGN(const auto given, read_login_credentials(fields));
  const auto accept = [exchange, scope](const std::string& secret) {
    set_cookie(*exchange, kSessionCookie, secret, scope);
    return empty_object();
  };
  const auto admit = [exchange, sessions, accept, given](const auth::PrincipalPtr& caller) {
    exchange->audit().caller = caller;
    if (given.kind == auth::Credentials::Kind::Bearer) return accept(given.secret);
    sessions.create(exchange, {caller->name, {std::string(auth::kAdminPolicy)}, {}},
                    on_success(exchange, [accept](const state::IssuedToken& issued) {
                      return accept(issued.secret);
                    }));
    return Response::later();
  };
  access.authenticator.authenticate(given, exchange->request().remote, on_success(exchange, admit));
  return Response::later();
}

Reply revoke_session(const ExchangePtr& exchange, const auth::PrincipalPtr& caller,
                     state::AccessAdmin& admin) {
  exchange->set_grant(auth::Grant(caller));
  if (caller->kind != auth::Principal::Kind::Session) return empty_object();
  exchange->audit().target = caller->accessor;
  const auto report = [](const Result<void>& deleted) -> Reply {
    if (deleted || deleted.error().code == ErrorCode::NotFound) return empty_object();
    const Error& error = deleted.error();
    return fail(
        error.code,
        "could not revoke the session, so it may stay valid until it expires: " + error.message,
        error.detail);
  };
  admin.delete_token(caller->accessor, caller_options(*exchange), on_result(exchange, report));
  return Response::later();
}

Reply log_out(const ExchangePtr& exchange, const Guard& guard, state::AccessAdmin& admin) {
  DK_ASSIGN(const auto fields, read_json_fields(exchange->request().body, {"path"}));
  DK_ASSIGN(const auto scope, read_cookie_scope(*exchange, fields, guard.access().login));
  set_cookie(*exchange, kSessionCookie, "", scope);
  const auto revoke = [exchange, &admin](const Result<auth::PrincipalPtr>& caller) -> Reply {
    if (caller && (*caller)->kind != auth::Principal::Kind::Anonymous)
      return revoke_session(exchange, *caller, admin);
    // Nothing has changed, and anonymous requests must not fill the record of logins.
    exchange->audit().kind = auth::AuditKind::Read;
    return empty_object();
  };
  guard.access().authenticator.authenticate(
      guard.read_credentials(exchange->request()).value_or(auth::Credentials()),
      exchange->request().remote, on_result(exchange, revoke));
  return Response::later();
}

Reply describe_methods(const ExchangePtr& exchange, const Guard& guard) {
  const auth::Authenticator& authenticator = guard.access().authenticator;
  const auto credentials = guard.read_credentials(exchange->request());
  auto json = JsonWriter::object();
  json.field("token", authenticator.is_acl_enabled());
  json.field("password", authenticator.has_password());
  json.field("oidc_url", oidc_start_url(guard.access().login));
  json.field("has_credentials", credentials && credentials->kind != auth::Credentials::Kind::None);
  exchange->add_header("Cache-Control", "no-store");
  return Response::json(200, json.take());
}

}  // namespace

void add_login_routes(Router& router, const Services& services, state::AccessAdmin& admin) {
  const Guard& guard = router.guard();
  using net::Method;
  const Sessions sessions(guard.access(), admin, services.clock);
  router.add(Method::Get, "/v1/auth/methods", auth::kOpen,
             [&guard](const ExchangePtr& e) { return describe_methods(e, guard); });
  router.add(
      Method::Post, "/v1/auth/login", auth::kOpen,
      [&guard, sessions](const ExchangePtr& e) { return log_in(e, guard.access(), sessions); },
      kLoginRoute);
  router.add(
      Method::Post, "/v1/auth/logout", auth::kOpen,
      [&guard, &admin](const ExchangePtr& e) { return log_out(e, guard, admin); }, kLoginRoute);
  add_oidc_routes(router, guard.access().login, sessions);
}

}  // namespace dkron::api
