#include "extensions/oidc/pkce.h"

#include <sodium.h>

#include "extensions/oidc/encoding.h"
#include "lib/base/random.h"

namespace dkron::oidc {

std::string make_verifier() {
  return encode_base64url(random_bytes(crypto_hash_sha256_BYTES));
}

std::string challenge_of(std::string_view verifier) {
  std::string digest(crypto_hash_sha256_BYTES, '\0');
  crypto_hash_sha256(reinterpret_cast<unsigned char*>(digest.data()),
                     reinterpret_cast<const unsigned char*>(verifier.data()), verifier.size());
  return encode_base64url(digest);
}

std::string state_of(std::string_view challenge) {
  return challenge_of(std::string("state ").append(challenge));
}

std::string nonce_of(std::string_view challenge) {
  return challenge_of(std::string("nonce ").append(challenge));
}

bool is_pkce_value(std::string_view text) {
  return decode_base64url(text).value_or("").size() == crypto_hash_sha256_BYTES;
}

}  // namespace dkron::oidc
