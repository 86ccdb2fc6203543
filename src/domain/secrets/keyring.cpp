#include "domain/secrets/keyring.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <utility>

#include "domain/model/secrets.h"
#include "lib/base/random.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/saved_text.h"

namespace dkron::secrets {
namespace {

constexpr std::size_t kKeyBytes = crypto_aead_xchacha20poly1305_ietf_KEYBYTES;
constexpr std::size_t kNonceBytes = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES;
constexpr std::size_t kTagBytes = crypto_aead_xchacha20poly1305_ietf_ABYTES;
constexpr std::size_t kIdBytes = 6;
constexpr std::size_t kIdDigits = 2 * kIdBytes;

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

unsigned char* bytes_to_fill(std::string* text) {
  return reinterpret_cast<unsigned char*>(text->data());
}

std::string id_of(std::string_view key) {
  constexpr std::string_view kPurpose = "dkron secrets key id";
  std::array<unsigned char, crypto_generichash_BYTES> hash{};
  crypto_generichash(hash.data(), hash.size(), bytes_of(kPurpose), kPurpose.size(), bytes_of(key),
                     key.size());
  std::array<char, kIdDigits + 1> hex{};
  return sodium_bin2hex(hex.data(), hex.size(), hash.data(), kIdBytes);
}

std::unexpected<Error> bad_line(std::size_t number, const std::string& why) {
  return invalid("line " + std::to_string(number) + " " + why +
                 "; each line must be 32 random bytes in Base64, as `dkron keygen` prints them");
}

}  // namespace

Result<std::size_t> plain_size_of(const store::SealedValue& value) {
  const std::size_t size = value.ciphertext().size();
  const bool has_id = value.key_id().size() == kIdDigits &&
                      value.key_id().find_first_not_of("0123456789abcdef") == std::string::npos;
  if (!has_id || value.nonce().size() != kNonceBytes || size <= kTagBytes ||
      size - kTagBytes > model::kSecretValueLimitBytes)
    return invalid("the encrypted value is malformed");
  return size - kTagBytes;
}

Result<Keyring> Keyring::parse(std::string file) {
  if (sodium_init() < 0) return fail(ErrorCode::Internal, "cannot initialize libsodium");
  const auto text = decode_saved_text(std::move(file));
  if (!text) return fail(text.error());
  Keyring keyring;
  std::string_view rest = *text;
  for (std::size_t number = 1; !rest.empty(); ++number) {
    const std::size_t end = std::min(rest.find('\n'), rest.size() - 1) + 1;
    const std::string_view line = go::trim_space(rest.substr(0, end));
    rest.remove_prefix(end);
    if (line.empty() || line.starts_with('#')) continue;
    auto key = decode_base64(line);
    if (!key) return bad_line(number, "is not valid Base64");
    if (key->size() != kKeyBytes)
      return bad_line(number, "has a key of " + std::to_string(key->size()) + " bytes");
    if (keyring.keys_.size() == kKeysLimit)
      return invalid("it has more than 16 keys; remove those that no secret uses");
    std::string id = id_of(*key);
    keyring.keys_.push_back({std::move(id), std::move(*key)});
  }
  if (keyring.is_empty()) return invalid("it has no key; add the output of `dkron keygen`");
  return keyring;
}

Keyring Keyring::followed_by(const Keyring& other) const {
  Keyring both = *this;
  for (const Key& key : other.keys_) {
    if (!has_id(key.id)) both.keys_.push_back(key);
  }
  return both;
}

std::vector<std::string> Keyring::ids() const {
  std::vector<std::string> all;
  all.reserve(keys_.size());
  for (const Key& key : keys_) all.push_back(key.id);
  return all;
}

bool Keyring::has_key(std::string_view bytes) const {
  return bytes.size() == kKeyBytes && has_id(id_of(bytes));
}

const Keyring::Key* Keyring::find(std::string_view id) const {
  const auto found = std::ranges::find(keys_, id, &Key::id);
  return found == keys_.end() ? nullptr : &*found;
}

store::SealedValue Keyring::seal(std::string_view name, std::string_view value) const {
  const Key& key = keys_.at(0);
  store::SealedValue sealed;
  sealed.set_key_id(key.id);
  sealed.set_nonce(random_bytes(kNonceBytes));
  sealed.mutable_ciphertext()->resize(value.size() + kTagBytes);
  crypto_aead_xchacha20poly1305_ietf_encrypt(
      bytes_to_fill(sealed.mutable_ciphertext()), nullptr, bytes_of(value), value.size(),
      bytes_of(name), name.size(), nullptr, bytes_of(sealed.nonce()), bytes_of(key.bytes));
  return sealed;
}

Result<std::string> Keyring::open(std::string_view name, const store::SealedValue& value) const {
  const auto size = plain_size_of(value);
  if (!size) return fail(ErrorCode::Corrupt, size.error().message);
  const Key* key = find(value.key_id());
  if (key == nullptr) return fail(ErrorCode::NotFound, "key " + value.key_id() + " is missing");
  std::string plain(*size, '\0');
  if (crypto_aead_xchacha20poly1305_ietf_decrypt(
          bytes_to_fill(&plain), nullptr, nullptr, bytes_of(value.ciphertext()),
          value.ciphertext().size(), bytes_of(name), name.size(), bytes_of(value.nonce()),
          bytes_of(key->bytes)) != 0)
    return fail(ErrorCode::Corrupt, "the encrypted value was altered");
  return plain;
}

}  // namespace dkron::secrets
