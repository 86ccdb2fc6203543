// Authenticator: turns credentials into a Principal, for the REST API and for gRPC.
//
// Failed attempts are limited for each client address. While an address is over the limit, its
// passwords are not checked at all. Its valid tokens still work: they cannot be guessed, and
// clients behind one proxy must not be able to lock each other out. Main loop's thread.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "domain/auth/access_table.h"
#include "domain/auth/authorize.h"
#include "domain/auth/rate_limit.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"

namespace dkron::auth {

// Whom a verified JWT identifies.
struct Identity {
  std::string name;
  std::vector<std::string> policies;
  Instant expires_at;
};

class Authenticator {
 public:
  struct Options {
    std::string username{};  // Empty: no basic authentication.
    std::string password{};
    bool acl_enabled = false;
  };
  Authenticator(const Clock& clock, Options options)
      : clock_(clock), options_(std::move(options)) {}

  bool has_password() const { return !options_.username.empty(); }
  bool is_acl_enabled() const { return options_.acl_enabled; }
  bool is_required() const { return has_password() || is_acl_enabled(); }
  void enable_acl() { options_.acl_enabled = true; }

  AccessTable& table() { return table_; }
  const AccessTable& table() const { return table_; }

  // Called for a token that this server does not know, because another server may just have created
  // it. It calls back when this server has caught up with the leader, or has failed to. Without a
  // leader it succeeds at once.
  using CatchUp = std::function<void(std::function<void(Result<void>)> done)>;
  void set_catch_up(CatchUp catch_up) { catch_up_ = std::move(catch_up); }
  // Called for bearer tokens that contain a period. It may respond at once.
  using VerifyJwt = std::function<void(const std::string&, std::function<void(Result<Identity>)>)>;
  void set_jwt_verifier(VerifyJwt verify) { verify_jwt_ = std::move(verify); }

  // Usually responds at once. Without credentials the principal is anonymous, and if authentication
  // is off it is unrestricted. `address` is the client's host:port. Errors are Unauthenticated,
  // RateLimited, or those of the JWT verifier.
  using OnPrincipal = std::function<void(Result<PrincipalPtr>)>;
  void authenticate(const Credentials& credentials, std::string_view address, OnPrincipal done);
  // Also refuses a token that the leader has revoked, and fails if a known leader cannot be
  // reached.
  void authenticate_after_catch_up(const Credentials& credentials, std::string_view address,
                                   OnPrincipal done);
  // Whichever of the two the rule needs.
  void authenticate(const Rule& rule, const Credentials& credentials, std::string_view address,
                    OnPrincipal done) {
    if (rule.needs_current_token)
      return authenticate_after_catch_up(credentials, address, std::move(done));
    authenticate(credentials, address, std::move(done));
  }

  // Counts a failed login that was checked elsewhere. Returns `error`, or RateLimited.
  Error count_failure(std::string_view address, Error error);

  // False once the principal has expired, or its token or policies have changed.
  bool is_current(const Principal& principal) const;

 private:
  Result<PrincipalPtr> check_password(const std::string& pair, std::string_view address);
  void check_token(const std::string& secret, const std::string& address, bool may_catch_up,
                   OnPrincipal done);
  void check_jwt(const std::string& jwt, const std::string& address, OnPrincipal done);
  bool has_expired(const Principal& principal) const;

  const Clock& clock_;
  Options options_;
  AccessTable table_;
  LoginLimits password_failures_;
  LoginLimits token_failures_;
  CatchUp catch_up_;
  VerifyJwt verify_jwt_;
};

}  // namespace dkron::auth
