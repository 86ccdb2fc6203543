#include "domain/auth/token.h"

#include <fmt/format.h>
#include <sodium.h>

#include <algorithm>
#include <utility>

#include "lib/base/random.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"

namespace dkron::auth {

std::string random_uuid() {
  std::string bytes = random_bytes(16);
  bytes[6] = static_cast<char>((bytes[6] & 0x0f) | 0x40);
  bytes[8] = static_cast<char>((bytes[8] & 0x3f) | 0x80);
  std::string text;
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    if (i == 4 || i == 6 || i == 8 || i == 10) text += '-';
    text += fmt::format("{:02x}", static_cast<unsigned char>(bytes[i]));
  }
  return text;
}

std::string hash_secret(std::string_view secret) {
  std::string hash(crypto_hash_sha256_BYTES, '\0');
  crypto_hash_sha256(reinterpret_cast<unsigned char*>(hash.data()),
                     reinterpret_cast<const unsigned char*>(secret.data()), secret.size());
  return hash;
}

Result<void> check_chosen_secret(std::string_view secret) {
  // A period would make it look like a JWT, and the other exclusions keep it valid in a cookie.
  const auto is_allowed = [](char c) {
    return c > ' ' && c < 0x7f && std::string_view(".,;\"\\").find(c) == std::string_view::npos;
  };
  if (secret.size() >= 16 && secret.size() <= 256 && std::ranges::all_of(secret, is_allowed))
    return {};
  return invalid(
      "a token's secret must have 16 to 256 printable ASCII characters without spaces, periods, "
      "commas, semicolons, quotes or backslashes; use a random UUID");
}

bool is_same_secret(std::string_view a, std::string_view b) {
  return sodium_memcmp(hash_secret(a).data(), hash_secret(b).data(), crypto_hash_sha256_BYTES) == 0;
}

Result<Credentials> parse_authorization(std::string_view header) {
  const auto malformed = [](const std::string& why) {
    return fail(ErrorCode::Unauthenticated, "the Authorization header " + why);
  };
  header = go::trim_space(header);
  if (header.empty()) return Credentials{};
  if (header.size() > Credentials::kLimitBytes) return malformed("is longer than 16 KiB");
  const std::size_t space = std::min(header.find(' '), header.size());
  const std::string scheme = ascii_lower(header.substr(0, space));
  const std::string_view value = go::trim_space(header.substr(space));
  if (scheme != "bearer" && scheme != "basic") return malformed("must start with Bearer or Basic");
  if (value.empty()) return malformed("has no credentials after its scheme");
  if (scheme == "bearer") return Credentials{Credentials::Kind::Bearer, std::string(value)};
  auto decoded = decode_base64(value);
  if (!decoded || !decoded->contains(':'))
    return malformed("must have user:password in Base64 after Basic");
  return Credentials{Credentials::Kind::Basic, std::move(*decoded)};
}

}  // namespace dkron::auth
