#include "extensions/oidc/key_set.h"

#include <cjose/cjose.h>
#include <openssl/err.h>

#include <boost/json.hpp>

#include "extensions/oidc/encoding.h"

namespace dkron::oidc {
namespace {

constexpr std::size_t kModulusMinimumBytes = 256;
constexpr std::size_t kModulusLimitBytes = 1'024;
constexpr std::size_t kExponentLimitBytes = 8;

// Some providers pad their numbers, with "=" or with a leading zero.
std::string key_number(const boost::json::object& jwk, std::string_view name) {
  const std::string text = string_of(jwk, name);
  std::string bytes = decode_base64url(text.substr(0, text.find('='))).value_or("");
  return bytes.erase(0, bytes.find_first_not_of('\0'));
}

std::size_t coordinate_bytes(std::string_view curve) {
  if (curve == "P-256") return 32;
  if (curve == "P-384") return 48;
  return curve == "P-521" ? 66 : 0;
}

// Copies the public numbers, so that cjose sees nothing unchecked. Returns the length of the key's
// signatures, or 0 if the key is unusable.
std::size_t copy_public_key(const boost::json::object& jwk, boost::json::object* copy) {
  const std::string type = string_of(jwk, "kty");
  (*copy)["kty"] = type;
  if (type == "RSA") {
    const std::string modulus = key_number(jwk, "n");
    const std::string exponent = key_number(jwk, "e");
    if (modulus.size() < kModulusMinimumBytes || modulus.size() > kModulusLimitBytes ||
        exponent.empty() || exponent == "\x01" || exponent.size() > kExponentLimitBytes)
      return 0;
    (*copy)["n"] = encode_base64url(modulus);
    (*copy)["e"] = encode_base64url(exponent);
    return modulus.size();
  }
  const std::size_t size = type == "EC" ? coordinate_bytes(string_of(jwk, "crv")) : 0;
  (*copy)["crv"] = string_of(jwk, "crv");
  for (const char* name : {"x", "y"}) {
    std::string number = key_number(jwk, name);
    if (number.empty() || number.size() > size) return 0;
    (*copy)[name] = encode_base64url(number.insert(0, size - number.size(), '\0'));
  }
  return 2 * size;
}

bool is_signed_by(const Jwt& jwt, const cjose_jwk_t* key) {
  const std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)> jws(
      cjose_jws_import(jwt.text.data(), jwt.text.size(), nullptr), cjose_jws_release);
  const bool is_signed = jws != nullptr && cjose_jws_verify(jws.get(), key, nullptr);
  // TLS connections on this thread would take what is left in the queue for their own error.
  ERR_clear_error();
  return is_signed;
}

}  // namespace

struct KeySet::Key {
  std::string id;
  std::string type;       // As Jwt::key_type.
  std::string algorithm;  // Empty: any that fits the type.
  std::size_t signature_bytes = 0;
  std::shared_ptr<cjose_jwk_t> jwk;
};

std::shared_ptr<const KeySet::Key> KeySet::import_key(const boost::json::object& jwk) {
  if (jwk.contains("use") && string_of(jwk, "use") != "sig") return nullptr;
  boost::json::object copy;
  const std::size_t signature_bytes = copy_public_key(jwk, &copy);
  if (signature_bytes == 0) return nullptr;
  const std::string text = boost::json::serialize(copy);
  cjose_jwk_t* imported = cjose_jwk_import(text.data(), text.size(), nullptr);
  ERR_clear_error();
  if (imported == nullptr) return nullptr;
  return std::make_shared<const Key>(
      Key{string_of(jwk, "kid"), string_of(copy, copy.contains("crv") ? "crv" : "kty"),
          string_of(jwk, "alg"), signature_bytes,
          std::shared_ptr<cjose_jwk_t>(imported, cjose_jwk_release)});
}

Result<KeySet> KeySet::parse(std::string_view json) {
  const auto document = parse_object(json);
  const boost::json::value* keys = document ? document->if_contains("keys") : nullptr;
  if (keys == nullptr || !keys->is_array())
    return fail(ErrorCode::Corrupt, "its key set is not a JSON object with a list of keys");
  if (keys->get_array().size() > kKeyLimit)
    return fail(ErrorCode::Corrupt, "its key set has more than 100 keys");
  KeySet set;
  for (const boost::json::value& jwk : keys->get_array()) {
    if (auto key = jwk.is_object() ? import_key(jwk.get_object()) : nullptr)
      set.keys_.push_back(std::move(key));
  }
  return set;
}

Result<void> KeySet::verify(const Jwt& jwt) const {
  std::size_t attempts = 0;
  for (const auto& key : keys_) {
    if ((!jwt.key_id.empty() && key->id != jwt.key_id) || key->type != jwt.key_type ||
        (!key->algorithm.empty() && key->algorithm != jwt.algorithm))
      continue;
    // cjose sizes a buffer by the signature and fills it by the key, so the two must agree.
    if (jwt.signature_bytes == key->signature_bytes && is_signed_by(jwt, key->jwk.get())) return {};
    if (++attempts == kAttemptLimit) break;
  }
  if (attempts > 0) return refuse_jwt("its signature is wrong");
  return refuse_jwt("the issuer has no key " + quote_briefly(jwt.key_id) + " for " + jwt.algorithm);
}

}  // namespace dkron::oidc
