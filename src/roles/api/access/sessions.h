// Sessions: what all logins share. It creates session tokens, sets cookies and reports failures.
//
// A session is an ACL token that expires. Main loop's thread.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "core/state/access/access_admin.h"
#include "roles/api/router.h"

namespace dkron::api {

// Where a browser sends a cookie.
struct CookieScope {
  std::string path = "/";
  bool is_secure = false;
};

// Scripts cannot read the cookie, and it ends with the browser. An empty value deletes it.
// `attributes` has at least SameSite.
void set_cookie(Exchange& exchange, std::string_view name, std::string_view value,
                const CookieScope& scope, std::string_view attributes = "SameSite=Strict");

inline constexpr RouteOptions kLoginRoute{.body_limit_bytes = std::size_t{32} * 1024,
                                          .audit_kind = auth::AuditKind::Login};

class Sessions {
 public:
  Sessions(const Access& access, state::AccessAdmin& admin, const Clock& clock)
      : access_(access), admin_(admin), clock_(clock) {}

  // Needs a leader. The session lasts for session-ttl, whenever the identity expires.
  void create(const ExchangePtr& exchange, const auth::Identity& identity,
              state::AccessAdmin::OnToken done) const;

  // Counts the error against the client's address if its credentials were wrong.
  Error count(const Exchange& exchange, const Error& error) const;

 private:
  const Access& access_;
  state::AccessAdmin& admin_;
  const Clock& clock_;
};

// Adds /v1/auth/oidc/*; see login_oidc.cpp.
void add_oidc_routes(Router& router, const LoginOptions& options, const Sessions& sessions);
// The address at which a browser starts single sign-on. It is on the host of the callback, which
// must get the login's cookie. Empty if single sign-on is off.
std::string oidc_start_url(const LoginOptions& options);

}  // namespace dkron::api
