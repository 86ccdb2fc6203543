// Guard: decides whether a request reaches its handler, and audits how it ended.
//
// It authenticates the caller, applies the route's rule, and ends the streams of callers who have
// lost their permissions. Main loop's thread, except where noted.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "domain/auth/audit_log.h"
#include "domain/auth/authenticator.h"
#include "lib/base/task_loop.h"
#include "roles/api/access/login_options.h"
#include "roles/api/browser_policy.h"
#include "roles/api/exchange.h"

namespace dkron::api {

// The web UI's credentials: the secret of a token. It is ignored in cross-origin requests.
inline constexpr std::string_view kSessionCookie = "dkron_session";
std::string_view find_cookie(const net::Request& request, std::string_view name);

// What the API needs for access control; filled in by agent/.
struct Access {
  auth::Authenticator& authenticator;
  auth::AuditLog& audit;
  BrowserPolicy browsers{};
  LoginOptions login{};
};

class Guard {
 public:
  static constexpr Duration kStreamCheckInterval = seconds(1);
  // Of one token or user. It is a quarter of what a server allows for GET /v1/events.
  static constexpr std::size_t kEventStreamsPerCaller = 250;

  Guard(TaskLoop& loop, Access access)
      : loop_(loop), access_(std::move(access)), timer_(loop.make_timer()) {}

  const Access& access() const { return access_; }

  // Sets the exchange's grant and continues with `proceed`, or refuses the request. `action` is
  // called only if a policy must be consulted.
  Reply admit(const ExchangePtr& exchange, auth::Rule rule, std::function<auth::Action()> action,
              RouteHandler proceed);
  Result<auth::Credentials> read_credentials(const net::Request& request) const;

  // Called right before the response is sent, on any thread. Denials are always audited, and other
  // requests unless the exchange's audit kind is Read. An event stream beyond the caller's limit is
  // ended, and the response becomes a refusal.
  void on_response(Exchange& exchange, net::Response& response);

 private:
  void add_challenge(const net::Request& request, net::Response& response) const;
  void watch(Exchange& exchange, net::Response& response);
  void check_streams();

  struct OpenStream {
    std::weak_ptr<net::BodyStream> stream;
    auth::PrincipalPtr caller;
    bool has_events = false;
  };

  TaskLoop& loop_;
  const Access access_;
  std::vector<OpenStream> streams_;
  const std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::api
