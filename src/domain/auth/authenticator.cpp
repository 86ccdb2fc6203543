#include "domain/auth/authenticator.h"

namespace dkron::auth {
namespace {

std::unexpected<Error> unauthenticated(std::string message) {
  return fail(ErrorCode::Unauthenticated, std::move(message));
}

}  // namespace

void Authenticator::authenticate(const Credentials& credentials, std::string_view address,
                                 OnPrincipal done) {
  if (!is_required()) return done(unrestricted_principal());
  if (credentials.kind == Credentials::Kind::None) return done(anonymous_principal());
  if (credentials.kind == Credentials::Kind::Basic)
    return done(check_password(credentials.secret, address));
  if (!is_acl_enabled())
    return done(unauthenticated("this server requires a user name and password, not a token"));
  if (credentials.secret.contains('.'))
    return check_jwt(credentials.secret, std::string(address), std::move(done));
  check_token(credentials.secret, std::string(address), true, std::move(done));
}

void Authenticator::authenticate_after_catch_up(const Credentials& credentials,
                                                std::string_view address, OnPrincipal done) {
  authenticate(credentials, address,
               [this, credentials, from = std::string(address),
                done = std::move(done)](Result<PrincipalPtr> principal) {
                 if (!principal || (*principal)->proof.empty() || !catch_up_)
                   return done(std::move(principal));
                 catch_up_([this, credentials, from, done](const Result<void>& caught_up) {
                   if (!caught_up) return done(fail(caught_up.error()));
                   authenticate(credentials, from, done);
                 });
               });
}

Result<PrincipalPtr> Authenticator::check_password(const std::string& pair,
                                                   std::string_view address) {
  if (!has_password()) return unauthenticated("this server requires a token, not a password");
  const Duration now = clock_.steady();
  if (password_failures_.is_exhausted(host_of(address), now)) return fail(too_many_failures());
  if (!is_same_secret(pair, options_.username + ":" + options_.password)) {
    password_failures_.of(host_of(address), now).take(now);
    return unauthenticated("wrong user name or password");
  }
  return std::make_shared<const Principal>(
      Principal{.kind = Principal::Kind::Password, .name = options_.username, .is_admin = true});
}

void Authenticator::check_token(const std::string& secret, const std::string& address,
                                bool may_catch_up, OnPrincipal done) {
  if (PrincipalPtr principal = table_.principal_of_secret(secret)) {
    if (!has_expired(*principal)) return done(std::move(principal));
    return done(
        unauthenticated((principal->kind == Principal::Kind::Session ? "the session of " : "") +
                        principal->describe() + " expired at " +
                        format_rfc3339(principal->expires_at.floor_seconds())));
  }
  if (may_catch_up && catch_up_ &&
      !token_failures_.is_exhausted(host_of(address), clock_.steady())) {
    return catch_up_([this, secret, address, done = std::move(done)](const Result<void>&) {
      check_token(secret, address, false, done);
    });
  }
  std::string text = "the token is not valid: it is unknown or revoked";
  if (table_.bootstraps() == 0 && table_.tokens().empty())
    text += ". This server has no tokens at all; its log says whether it has lost its data";
  done(fail(count_failure(address, {ErrorCode::Unauthenticated, std::move(text)})));
}

void Authenticator::check_jwt(const std::string& jwt, const std::string& address,
                              OnPrincipal done) {
  if (!verify_jwt_) {
    return done(fail(count_failure(
        address, {ErrorCode::Unauthenticated, "this server is not configured to accept JWTs"})));
  }
  verify_jwt_(jwt, [this, address, done = std::move(done)](Result<Identity> identity) {
    if (!identity) {
      const bool is_refused = identity.error().code == ErrorCode::Unauthenticated;
      return done(fail(is_refused ? count_failure(address, identity.error()) : identity.error()));
    }
    done(std::make_shared<const Principal>(
        table_.with_policies({.kind = Principal::Kind::Jwt,
                              .name = std::move(identity->name),
                              .policy_names = std::move(identity->policies),
                              .expires_at = identity->expires_at})));
  });
}

Error Authenticator::count_failure(std::string_view address, Error error) {
  const Duration now = clock_.steady();
  if (token_failures_.of(host_of(address), now).take(now)) return error;
  return too_many_failures();
}

bool Authenticator::has_expired(const Principal& principal) const {
  return !principal.expires_at.is_zero() && principal.expires_at <= clock_.wall();
}

bool Authenticator::is_current(const Principal& principal) const {
  return !has_expired(principal) && table_.confirms(principal.proof);
}

}  // namespace dkron::auth
