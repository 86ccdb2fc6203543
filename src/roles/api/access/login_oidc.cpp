// /v1/auth/oidc/*: single sign-on for browsers and for `dkron login`.
//
// Both return from the provider to the same callback, so only one redirect URL must be registered.
// The state of `dkron login` ends with its port. The callback passes such a code on to that port of
// 127.0.0.1, and only the command has the verifier that redeems it. No other part of a redirect's
// target comes from a request.
#include <memory>

#include "extensions/oidc/code_flow.h"
#include "extensions/oidc/encoding.h"
#include "extensions/oidc/pkce.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "roles/api/access/sessions.h"
#include "roles/api/json_fields.h"

namespace dkron::api {
namespace {

// Holds the verifier. It must be Lax, because the callback is a navigation from another site.
constexpr std::string_view kLoginCookie = "dkron_login";
constexpr std::string_view kLoginCookieAttributes = "SameSite=Lax; Max-Age=600";

// The address of this cluster for browsers. It ends with a slash.
std::string public_url_of(const LoginOptions& options) {
  const std::string& url = options.redirect_url;
  return url.substr(0, url.size() - config::kOidcCallbackPath.size());
}

// 0 unless the text is the number of an unprivileged port.
std::uint16_t read_loopback_port(std::string_view text) {
  const std::uint16_t port = whole_number<std::uint16_t>(text).value_or(0);
  return port >= 1024 ? port : 0;
}

Response redirect_browser(std::string location) {
  net::Response response;
  response.status = 303;
  response.headers = {{"Location", std::move(location)}, {"Referrer-Policy", "no-referrer"}};
  return response;
}

// Never responds with 401, for which a browser might open its password dialog.
Response show_login_error(Exchange& exchange, const Error& error) {
  net::Response response;
  response.status = error.code == ErrorCode::Unauthenticated ? 403 : http_status(error.code);
  response.headers = {{"Content-Type", "text/html; charset=utf-8"},
                      {"Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'"},
                      {"Referrer-Policy", "no-referrer"}};
  response.body =
      R"(<!doctype html><html lang="en"><meta name="color-scheme" content="light dark">)"
      "<title>Sign-in failed</title><h1>Sign-in failed</h1><p>";
  for (const char c : error.message)
    response.body += c == '<' ? "&lt;" : c == '&' ? "&amp;" : std::string(1, c);
  response.body += R"(.</p><p><a href="../../../ui/">Back to Dkron</a></p></html>)";
  exchange.audit().detail = error.message;
  return Response(std::move(response)).as_error(error);
}

class OidcRoutes {
 public:
  OidcRoutes(const LoginOptions& options, const Sessions& sessions)
      : options_(options), sessions_(sessions) {}

  Reply start_in_browser(const ExchangePtr& exchange) const {
    const std::string verifier = oidc::make_verifier();
    const std::string challenge = oidc::challenge_of(verifier);
    const auto show = [exchange, verifier, scope = cookie_scope()](const Result<std::string>& url) {
      if (!url) return show_login_error(*exchange, url.error());
      set_cookie(*exchange, kLoginCookie, verifier, scope, kLoginCookieAttributes);
      return redirect_browser(*url);
    };
    options_.code_flow->start(challenge, oidc::state_of(challenge), on_result(exchange, show));
    return Response::later();
  }

  Reply start_for_command(const ExchangePtr& exchange) const {
    DK_ASSIGN(const auto fields,
              read_json_fields(exchange->request().body, {"code_challenge", "port"}));
    const std::string challenge = string_field(fields, "code_challenge").value_or("");
    const std::uint16_t port =
        fields.contains("port") ? read_loopback_port(fields.at("port").text()) : 0;
    if (!oidc::is_pkce_value(challenge) || port == 0)
      return invalid("send an S256 code_challenge and a port from 1024 to 65535");
    const std::string state = oidc::state_of(challenge) + "." + std::to_string(port);
    const auto describe = [state](const std::string& url) {
      auto json = JsonWriter::object();
      return Response::json(200, json.field("url", url).field("state", state).take());
    };
    options_.code_flow->start(challenge, state, on_success(exchange, describe));
    return Response::later();
  }

  Reply on_callback(const ExchangePtr& exchange) const {
    const std::string_view state = exchange->query("state");
    if (const std::size_t dot = state.find('.'); dot != std::string_view::npos) {
      if (const std::uint16_t port = read_loopback_port(state.substr(dot + 1)))
        return pass_to_command(*exchange, port);
    }
    const std::string verifier(find_cookie(exchange->request(), kLoginCookie));
    if (const auto checked = check_callback(*exchange, verifier); !checked)
      return show_login_error(*exchange, sessions_.count(*exchange, checked.error()));
    const CookieScope scope = cookie_scope();
    set_cookie(*exchange, kLoginCookie, "", scope);
    redeem(exchange, std::string(exchange->query("code")), verifier,
           on_result(exchange, [exchange, scope](const Result<state::IssuedToken>& issued) {
             if (!issued) return show_login_error(*exchange, issued.error());
             set_cookie(*exchange, kSessionCookie, issued->secret, scope);
             return redirect_browser("../../../ui/");
           }));
    return Response::later();
  }

  Reply finish_for_command(const ExchangePtr& exchange) const {
    DK_ASSIGN(const auto fields,
              read_json_fields(exchange->request().body, {"code", "code_verifier"}));
    redeem(exchange, string_field(fields, "code").value_or(""),
           string_field(fields, "code_verifier").value_or(""),
           on_success(exchange, [](const state::IssuedToken& issued) {
             const auth::Token& token = issued.token;
             auto json = JsonWriter::object();
             json.field("name", token.name).field("accessor", token.accessor);
             json.field("secret", issued.secret).field("policies", token.policies);
             json.field("expire_time", token.expires_at.floor_seconds());
             return Response::json(200, json.take());
           }));
    return Response::later();
  }

 private:
  CookieScope cookie_scope() const {
    const std::string url = public_url_of(options_);
    return {url.substr(url.find('/', url.find("//") + 2)), url.starts_with("https:")};
  }

  static Result<void> check_callback(const Exchange& exchange, const std::string& verifier) {
    if (!oidc::is_pkce_value(verifier) ||
        !auth::is_same_secret(exchange.query("state"),
                              oidc::state_of(oidc::challenge_of(verifier)))) {
      return fail(ErrorCode::Unauthenticated,
                  "this login was not started in this browser, or it took more than 10 minutes. "
                  "Log in again");
    }
    if (!exchange.has_query("error")) return {};
    return fail(
        ErrorCode::Unauthenticated,
        "the identity provider refused the login: " + oidc::quote_briefly(exchange.query("error")) +
            " " + oidc::quote_briefly(exchange.query("error_description")));
  }

  static Response pass_to_command(Exchange& exchange, std::uint16_t port) {
    std::string url = "http://127.0.0.1:" + std::to_string(port);
    url.append(oidc::kLoopbackPath).append("?state=") += net::encode_query(exchange.query("state"));
    for (const char* name : {"code", "error", "error_description"}) {
      if (exchange.has_query(name))
        url.append("&").append(name).append("=") += net::encode_query(exchange.query(name));
    }
    exchange.audit().kind = auth::AuditKind::Read;  // The login is audited when it finishes.
    return redirect_browser(std::move(url));
  }

  void redeem(const ExchangePtr& exchange, const std::string& code, const std::string& verifier,
              state::AccessAdmin::OnToken done) const {
    const std::string host(auth::host_of(exchange->request().remote));
    if (bad_codes_->is_exhausted(host, system_clock().steady()))
      return done(fail(auth::too_many_failures()));
    options_.code_flow->finish(
        code, verifier,
        [exchange, host, bad_codes = bad_codes_, sessions = sessions_,
         done = std::move(done)](const auto& identity) {
          if (!identity && identity.error().code == ErrorCode::Unauthenticated) {
            const Duration now = system_clock().steady();
            bad_codes->of(host, now).take(now);
          }
          if (!identity) return done(fail(identity.error()));
          sessions.create(exchange, *identity, done);
        });
  }

  const LoginOptions& options_;
  const Sessions sessions_;
  // Each code costs a request to the provider. Copies of this object share the limits.
  const std::shared_ptr<auth::LoginLimits> bad_codes_ = std::make_shared<auth::LoginLimits>();
};

}  // namespace

std::string oidc_start_url(const LoginOptions& options) {
  return options.code_flow == nullptr ? "" : public_url_of(options) + "v1/auth/oidc/start";
}

void add_oidc_routes(Router& router, const LoginOptions& options, const Sessions& sessions) {
  using net::Method;
  const OidcRoutes routes(options, sessions);
  const auto add = [&](Method method, const std::string& name, auto step, auth::AuditKind kind) {
    RouteOptions route = kLoginRoute;
    route.audit_kind = kind;
    if (method == Method::Get) route.audience = RouteOptions::Audience::Page;
    const auto handle = [&options, step, routes](const ExchangePtr& exchange) -> Reply {
      if (options.code_flow == nullptr)
        return fail(ErrorCode::Conflict, "single sign-on is off on this server; set oidc-issuer");
      exchange->add_header("Cache-Control", "no-store");
      return (routes.*step)(exchange);
    };
    router.add(method, "/v1/auth/oidc/" + name, auth::kOpen, handle, route);
  };
  add(Method::Get, "start", &OidcRoutes::start_in_browser, auth::AuditKind::Read);
  add(Method::Post, "start", &OidcRoutes::start_for_command, auth::AuditKind::Read);
  add(Method::Get, "callback", &OidcRoutes::on_callback, auth::AuditKind::Login);
  add(Method::Post, "token", &OidcRoutes::finish_for_command, auth::AuditKind::Login);
}

}  // namespace dkron::api
