#include "roles/api/guard.h"

#include <algorithm>

#include "lib/base/error_detail.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"

namespace dkron::api {

using CredentialsKind = auth::Credentials::Kind;

std::string_view find_cookie(const net::Request& request, std::string_view name) {
  for (std::string_view rest = net::find_header(request.headers, "Cookie"); !rest.empty();) {
    const std::size_t end = std::min(rest.find(';'), rest.size());
    const std::string_view pair = go::trim_space(rest.substr(0, end));
    if (pair.starts_with(name) && pair.substr(name.size()).starts_with('='))
      return pair.substr(name.size() + 1);
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return {};
}

// A proxy may use the Authorization header for a login of its own, so that header comes last unless
// this server can check it.
Result<auth::Credentials> Guard::read_credentials(const net::Request& request) const {
  const auth::Authenticator& authenticator = access_.authenticator;
  auto header = auth::parse_authorization(net::find_header(request.headers, "Authorization"));
  if (!authenticator.is_acl_enabled()) return header;
  std::string_view token = go::trim_space(net::find_header(request.headers, "X-Dkron-Token"));
  const bool is_usable =
      header && (header->kind == CredentialsKind::Bearer ||
                 (header->kind == CredentialsKind::Basic && authenticator.has_password()));
  if (token.empty() && !is_usable && !is_cross_origin(request))
    token = find_cookie(request, kSessionCookie);
  if (token.empty()) return header;
  if (token.size() > auth::Credentials::kLimitBytes)
    return fail(ErrorCode::Unauthenticated, "the token is longer than 16 KiB");
  return auth::Credentials{CredentialsKind::Bearer, std::string(token)};
}

Reply Guard::admit(const ExchangePtr& exchange, auth::Rule rule,
                   std::function<auth::Action()> action, RouteHandler proceed) {
  auth::Authenticator& authenticator = access_.authenticator;
  if (!authenticator.is_required())
    exchange->set_grant(auth::Grant(auth::unrestricted_principal()));
  if (!authenticator.is_required() || rule.kind == auth::Rule::Kind::Open) return proceed(exchange);
  DK_ASSIGN(const auto credentials, read_credentials(exchange->request()));
  auto authorize = [exchange, rule, action = std::move(action),
                    proceed = std::move(proceed)](const auth::PrincipalPtr& principal) -> Reply {
    exchange->set_grant(auth::Grant(principal));
    DK_ASSIGN(auto grant,
              auth::authorize(principal, principal->is_admin ? auth::Action{rule} : action()));
    exchange->set_grant(std::move(grant));
    return proceed(exchange);
  };
  authenticator.authenticate(rule, credentials, exchange->request().remote,
                             on_success(exchange, std::move(authorize)));
  return Response::later();
}

void Guard::on_response(Exchange& exchange, net::Response& response) {
  if (response.stream != nullptr && !exchange.grant().principal().proof.empty())
    watch(exchange, response);
  const int status = response.status;
  if (status == 401) add_challenge(exchange.request(), response);
  if (status == 429)
    response.headers.emplace_back("Retry-After",
                                  std::to_string(auth::LoginLimits::kInterval / seconds(1)));
  const auth::PrincipalPtr& caller = exchange.grant().shared_principal();

  const bool is_denied = status == 401 || status == 403 || status == 429;
  auth::AuditEvent& noted = exchange.audit();
  if (!access_.audit.is_enabled() || (!is_denied && noted.kind == auth::AuditKind::Read)) return;
  auth::AuditEvent event = std::move(noted);
  if (event.caller->kind == auth::Principal::Kind::Anonymous) event.caller = caller;
  event.address = exchange.request().remote;
  if (event.action.empty())
    event.action = exchange.request().method_text + " " + exchange.request().path;
  event.status = status;
  if (is_denied) event.outcome = auth::AuditOutcome::Denied;
  if (status >= 400 && !is_denied && event.outcome != auth::AuditOutcome::Unknown)
    event.outcome = auth::AuditOutcome::Failed;
  loop_.post([this, event = std::move(event)] { access_.audit.record(event); });
}

// The web UI has a login page when tokens are in use, and a Basic challenge would cover it with the
// browser's own dialog.
void Guard::add_challenge(const net::Request& request, net::Response& response) const {
  const auth::Authenticator& authenticator = access_.authenticator;
  const bool is_from_page = !net::find_header(request.headers, "Sec-Fetch-Mode").empty() ||
                            !net::find_header(request.headers, "X-Requested-With").empty();
  if (authenticator.has_password() && !(authenticator.is_acl_enabled() && is_from_page))
    response.headers.emplace_back("WWW-Authenticate", R"(Basic realm="dkron", charset="UTF-8")");
  if (authenticator.is_acl_enabled())
    response.headers.emplace_back("WWW-Authenticate", R"(Bearer realm="dkron")");
}

// Handlers start streams on the main loop's thread.
void Guard::watch(Exchange& exchange, net::Response& response) {
  const auth::PrincipalPtr& caller = exchange.grant().shared_principal();
  const bool has_events = net::find_header(response.headers, "Content-Type") == "text/event-stream";
  const auto is_own = [&caller](const OpenStream& open) {
    // A user gets a new accessor with each login.
    const bool is_same =
        caller->kind == auth::Principal::Kind::Token
            ? open.caller->accessor == caller->accessor
            : open.caller->kind == caller->kind && open.caller->name == caller->name;
    const auto stream = open.has_events && is_same ? open.stream.lock() : nullptr;
    return stream != nullptr && stream->is_open();
  };
  if (has_events &&
      std::cmp_greater_equal(std::ranges::count_if(streams_, is_own), kEventStreamsPerCaller)) {
    response.stream->end();
    response = {};
    response.status = 429;
    response.headers = {{"Content-Type", "text/plain; charset=utf-8"}};
    response.body = exchange.audit().detail =
        caller->describe() + " already has " + std::to_string(kEventStreamsPerCaller) +
        " event streams on this server; close some, or give each client its own token";
    add_error_headers(ErrorCode::RateLimited, ErrorDetail::None, &response);
    return;
  }
  streams_.push_back({response.stream, caller, has_events});
  if (streams_.size() == 1) timer_->start(kStreamCheckInterval, [this] { check_streams(); });
}

void Guard::check_streams() {
  std::erase_if(streams_, [this](const auto& entry) {
    const auto stream = entry.stream.lock();
    if (stream == nullptr || !stream->is_open()) return true;
    if (access_.authenticator.is_current(*entry.caller)) return false;
    stream->end();
    return true;
  });
  if (!streams_.empty()) timer_->start(kStreamCheckInterval, [this] { check_streams(); });
}

}  // namespace dkron::api
