#include "lib/net/http/webhook_signature.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>
#include <cstddef>
#include <utility>

#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"

namespace dkron::net {

Result<std::vector<std::string>> parse_signing_secrets(std::string_view text) {
  constexpr std::size_t kSecretsLimit = 4;
  constexpr std::size_t kShortestKeyBytes = 24;
  constexpr std::size_t kLongestKeyBytes = 64;
  std::vector<std::string> keys;
  text = go::trim_space(text);
  do {
    if (keys.size() == kSecretsLimit) return invalid("at most 4 secrets are allowed");
    const std::string_view secret = text.substr(0, text.find_first_of(" \t\r\n"));
    text = go::trim_space(text.substr(secret.size()));
    std::string key;
    if (secret.starts_with(kSigningSecretPrefix))
      key = decode_base64(secret.substr(kSigningSecretPrefix.size())).value_or("");
    if (key.size() < kShortestKeyBytes || key.size() > kLongestKeyBytes) {
      return invalid(
          "expected whsec_ followed by 24 to 64 bytes in Base64, such as the output of "
          "`echo whsec_$(dkron keygen)`");
    }
    keys.push_back(std::move(key));
  } while (!text.empty());
  return keys;
}

void sign_webhook(const std::vector<std::string>& keys, std::string_view id, Instant now,
                  FetchOptions* request) {
  std::string escaped_id;  // A period separates the signed parts.
  for (const char c : id) escaped_id += c == '.' ? "%2E" : std::string(1, c);
  Headers* headers = &request->headers;
  std::string content = add_default_header(headers, "webhook-id", std::move(escaped_id)) + ".";
  content += add_default_header(headers, "webhook-timestamp", std::to_string(now.unix_seconds()));
  content.append(".").append(request->body);
  std::string signatures;
  for (const std::string& key : keys)
    signatures += (signatures.empty() ? "v1," : " v1,") + encode_base64(hmac_sha256(key, content));
  add_default_header(headers, "webhook-signature", std::move(signatures));
}

std::string add_default_header(Headers* headers, std::string_view name, std::string value) {
  for (const auto& header : *headers) {
    if (is_same_header(header.first, name)) return header.second;
  }
  headers->emplace_back(name, value);
  return value;
}

std::string hmac_sha256(std::string_view key, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  ::HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
         reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data(), &size);
  return {reinterpret_cast<const char*>(digest.data()), size};
}

}  // namespace dkron::net
