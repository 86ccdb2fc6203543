#include "extensions/oidc/verifier.h"

#include "extensions/oidc/claims.h"
#include "extensions/oidc/encoding.h"

namespace dkron::oidc {

void Verifier::verify_bearer(const std::string& text, OnIdentity done) {
  if (clock_.steady() - cache_cleared_at_ >= kCachedFor) {
    cache_.clear();
    cache_cleared_at_ = clock_.steady();
  }
  const std::string hash = auth::hash_secret(text);
  const auto cached = cache_.find(hash);
  if (cached != cache_.end() && cached->second.expires_at > clock_.wall())
    return done(cached->second);
  auto jwt = parse_jwt(text);
  if (!jwt) return done(fail(jwt.error()));
  verify(std::move(*jwt), [this, hash, done = std::move(done)](Result<auth::Identity> identity) {
    if (identity && cache_.size() < kCacheLimit) cache_[hash] = *identity;
    done(std::move(identity));
  });
}

void Verifier::verify_id_token(const std::string& text, const std::string& nonce, OnIdentity done) {
  auto jwt = parse_jwt(text);
  if (!jwt) return done(fail(jwt.error()));
  if (!auth::is_same_secret(string_of(jwt->claims, "nonce"), nonce))
    return done(refuse_jwt("its nonce belongs to another login"));
  verify(std::move(*jwt), std::move(done));
}

void Verifier::verify(Jwt parsed, OnIdentity done) {
  // Checked first, so that a token of another issuer causes no fetch.
  if (auto trusted = check_issuer(parsed.claims, provider_.issuer()); !trusted)
    return done(fail(trusted.error()));
  const auto jwt = std::make_shared<const Jwt>(std::move(parsed));
  provider_.check_signature(jwt, [this, jwt, done = std::move(done)](const Result<void>& checked) {
    if (!checked) return done(fail(checked.error()));
    done(identify(jwt->claims, provider_.issuer(), clock_.wall()));
  });
}

}  // namespace dkron::oidc
